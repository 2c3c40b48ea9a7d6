/** Writes the file of an export. */
import { lstatSync, rmSync } from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { atExit } from './signals.js';

/** An export that fails must leave neither half a file nor an earlier export damaged. A link or a device is written in place. */
export async function writeWhole(file: string, texts: AsyncIterable<string>): Promise<void> {
  const isPlain = lstatSync(file, { throwIfNoEntry: false })?.isFile() ?? true;
  const target = isPlain ? `${file}.${process.pid}.draft` : file;
  const handle = await open(target, isPlain ? 'wx' : 'w', 0o600).catch((error: unknown) => {
    throw Object.assign(error as Error, { path: file });
  });
  const dropDraft = (): void => (isPlain ? rmSync(target, { force: true }) : undefined);
  const stopWatching = atExit(['SIGINT', 'SIGTERM'], dropDraft);
  try {
    for await (const text of texts) await handle.writeFile(text);
    if (isPlain) await handle.sync();
    await handle.close();
    if (isPlain) await rename(target, file);
  } finally {
    await handle.close();
    stopWatching();
    dropDraft();
  }
}
