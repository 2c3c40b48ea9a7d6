/** The README's samples. */
import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from './stage.js';

/** The text of each sample. Throws if the README has one that no test knows. */
export function readmeSamples(): Record<'actor' | 'tools' | 'server' | 'client', string> {
  const readme = readFileSync(path.join(root, 'README.md'), 'utf8');
  const samples = [...readme.matchAll(/^```ts\n([^]*?)^```$/gm)].map(([, code = '']) => code);
  assert.equal(samples.length, 4, 'the samples of the README');
  const [actor = '', tools = '', server = '', client = ''] = samples;
  return { actor, tools, server, client };
}
