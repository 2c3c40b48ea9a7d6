/** A temporary copy of the build, in which mutants run. The build itself never changes. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { builtPath, compile, type Mutant, root } from './mutant.js';

/** Only the first tier may find a mutant. */
const avaConfig = {
  files: ['dist/test/**/*.test.js'],
  require: ['./dist/test/harness/suites/first-tier.js'],
  workerThreads: false,
  cache: false,
};

/** A folder like the repository's: it has a copy of `dist`, and links to the sources and packages. */
export class Sandbox {
  readonly folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-mutant-'));

  constructor() {
    const filter = (file: string): boolean => !/\.(d\.ts|map|tsbuildinfo)$/.test(file);
    cpSync(path.join(root, 'dist'), path.join(this.folder, 'dist'), { recursive: true, filter });
    for (const name of readdirSync(root)) {
      if (name !== 'dist' && !name.startsWith('ava.')) symlinkSync(path.join(root, name), path.join(this.folder, name));
    }
    writeFileSync(path.join(this.folder, 'ava.config.js'), `export default ${JSON.stringify(avaConfig)};\n`);
  }

  /** Does the work while the copy has the mutant. */
  async withMutant<T>(mutant: Mutant, work: () => T | Promise<T>): Promise<T> {
    const built = path.join(this.folder, builtPath(mutant.file));
    const original = readFileSync(built);
    writeFileSync(built, compile(mutant));
    try {
      return await work();
    } finally {
      writeFileSync(built, original);
    }
  }
}

/** Does the work in a new sandbox, and then removes that. */
export async function inSandbox<T>(work: (sandbox: Sandbox) => Promise<T>): Promise<T> {
  const sandbox = new Sandbox();
  try {
    return await work(sandbox);
  } finally {
    rmSync(sandbox.folder, { recursive: true, force: true });
  }
}
