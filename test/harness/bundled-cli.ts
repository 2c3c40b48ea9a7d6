/**
 * Runs the command line from the bundle that `.ci/bundle.mjs` has made. The first process compiles the bundle and saves
 * the code for all later ones.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';

const filename = process.env['NACT_GROUPS_BUNDLE'];
if (filename === undefined) throw new Error('NACT_GROUPS_BUNDLE must name the bundle: `npm test` sets it');
const source = readFileSync(filename, 'utf8');
// code fits only the version and the flags of V8 that have made it
const cache = `${filename}.${cachedDataVersionTag()}.code`;

/** Compiles every function at once, so that the cache has them all. */
function compile(filename: string): Script {
  setFlagsFromString('--no-lazy');
  const script = new Script(source, { filename });
  setFlagsFromString('--lazy');
  const own = `${cache}.${process.pid}`;
  writeFileSync(own, script.createCachedData());
  renameSync(own, cache);
  return script;
}

const script = existsSync(cache)
  ? new Script(source, { filename, cachedData: readFileSync(cache) })
  : compile(filename);
const main = script.runInThisContext() as (require: NodeJS.Require) => Promise<void>;
await main(createRequire(filename));
