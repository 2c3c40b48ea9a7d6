/**
 * Preloaded into a process to imitate a system without /proc. It also hides all other processes, as if each ran in a
 * container of its own.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { readFileSync } = fs;
const read = (file: fs.PathOrFileDescriptor, options: never) =>
  readFileSync(String(file).startsWith('/proc/') ? '/no/such/file' : file, options);
Object.assign(fs, { readFileSync: read });
syncBuiltinESMExports();

process.kill = () => {
  throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH' });
};
