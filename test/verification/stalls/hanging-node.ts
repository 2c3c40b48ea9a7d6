/**
 * A node that writes to a durable map all the time, and prints each confirmed write. All its syncs hang while the file
 * `DIRECTORY.hang` exists, the blocking ones too.
 */
import fs from 'node:fs';
import { start } from 'nact';

const [domain = '', name = '', directory = ''] = process.argv.slice(2);
const isHung = (): boolean => fs.existsSync(`${directory}/../${name}.hang`);
const { fdatasync, fdatasyncSync } = fs;
const later = (fd: number, done: fs.NoParamCallback): void =>
  isHung() ? void setTimeout(later, 10, fd, done) : fdatasync(fd, done);
Object.assign(fs, {
  fdatasync: later,
  fdatasyncSync(fd: number) {
    while (isHung()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
    fdatasyncSync(fd);
  },
});

// the library takes the functions when it loads
const { groups } = await import('../../../actors/index.js');
const { sharedMap } = await import('../../../actors/toolkit/index.js');
const map = sharedMap<number>(start(groups({ domain, name, directory })), 'orders');
let sent = 0;
setInterval(() => {
  const wasHung = fs.readdirSync(`${directory}/..`).some((file) => file.endsWith('.hang'));
  map.set(name, (sent += 1)).then(
    () => console.log(JSON.stringify({ event: 'confirmed', wasHung })),
    () => undefined,
  );
}, 50);
