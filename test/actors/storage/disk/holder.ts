/** A process that opens a folder, inherits votes at the first line of its input, and holds the folder until its end. */
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { open, texts } from './folders.js';

const [directory = '', name = ''] = process.argv.slice(2);
const folder = await open(systemFiles, name, directory);
folder.keepVotes(Buffer.from(name));
console.log(JSON.stringify({ event: 'open' }));
process.stdin.on('data', () => {
  const { taken, others, damaged } = folder.inheritVotes();
  console.log(JSON.stringify({ event: 'inherited', taken: texts(taken), others: texts(others), damaged }));
});
