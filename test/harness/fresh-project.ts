/** A user's project with the packed library and the newest releases of other packages. It needs npm's registry. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { root } from './stage.js';

/** Makes the project, runs `program` there in a private network, and removes the project. */
export function inFreshProject(
  sources: Readonly<Record<string, string>>,
  packages: readonly string[],
  program: URL,
): void {
  const cwd = mkdtempSync(path.join(tmpdir(), 'nact-groups-project-'));
  const npm = (...args: string[]): string => execFileSync('npm', args, { cwd, encoding: 'utf8', timeout: 300_000 });
  try {
    for (const [file, text] of Object.entries(sources)) {
      mkdirSync(path.dirname(path.join(cwd, file)), { recursive: true });
      writeFileSync(path.join(cwd, file), text);
    }
    const packed = npm('pack', '--silent', '--ignore-scripts', root).trim();
    npm(
      'install',
      '--ignore-scripts',
      '--no-audit',
      `./${packed}`,
      'nact',
      'rxjs',
      ...packages.map((name) => `${name}@latest`),
    );
    console.log(npm('ls', '--depth=0'));
    // Next.js looks for updates, also without telemetry
    execFileSync(path.join(root, '.ci/private-network'), [process.execPath, fileURLToPath(program)], {
      cwd,
      stdio: 'inherit',
    });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
