/** What `npm install` does in the tutorial, for a network without a registry. */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { root } from '../../harness/stage.js';

/** The fields of package.json that count here. */
interface Manifest {
  readonly bin: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
}

const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as Manifest;

/** Packs the built package into a folder, and returns the file's path. */
export function pack(folder: string): string {
  // a copy without scripts: npm 10 runs `prepare` despite --ignore-scripts, which would rebuild under other tests
  const copy = path.join(folder, 'package');
  cpSync(path.join(root, 'dist/package'), path.join(copy, 'dist/package'), { recursive: true });
  writeFileSync(path.join(copy, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }));
  const args = ['pack', '--silent', '--offline', copy];
  return path.join(folder, execFileSync('npm', args, { cwd: folder, encoding: 'utf8' }).trim());
}

/** Unpacks the file into a project, and links its dependencies and the named packages from this repository. */
export function install(project: string, packed: string, packages: readonly string[]): void {
  const modules = path.join(project, 'node_modules');
  const link = (target: string, name: string): void => {
    mkdirSync(path.dirname(path.join(modules, name)), { recursive: true });
    symlinkSync(target, path.join(modules, name));
  };
  for (const name of [...Object.keys(manifest.dependencies), ...packages]) {
    link(path.join(root, 'node_modules', name), name);
  }
  const own = path.join(modules, 'nact-groups');
  mkdirSync(own);
  execFileSync('tar', ['-xzf', packed, '-C', own, '--strip-components=1']);
  for (const [name, file] of Object.entries(manifest.bin)) {
    chmodSync(path.join(own, file), 0o755);
    link(`../nact-groups/${file}`, `.bin/${name}`);
  }
}
