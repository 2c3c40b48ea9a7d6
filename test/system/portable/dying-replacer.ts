/** A program that sells until a snapshot replaces an open log, and is killed after the n-th rename of that step. */
import fs from 'node:fs';
import { sell, startShop } from '../../actors/storage/disk/shops.js';
import { override } from './imitating.js';

const [directory = '', renames = ''] = process.argv.slice(2);
const node = startShop(directory, 'a', { snapshotEvery: 5 });
fs.writeSync(1, `${await sell(node, 1)}\n`);
let left = Number(renames);
override(fs, 'renameSync', (rename, from: string, to: string) => {
  rename(from, to);
  if ((left -= 1) === 0) process.kill(process.pid, 'SIGKILL');
});
for (let i = 0; i < 100; i++) fs.writeSync(1, `${await sell(node, 1)}\n`);
process.exit(1);
