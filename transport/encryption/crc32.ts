/**
 * CRC-32, which Node.js has since 20.15 and 22.2. Nothing else that the package needs when it is loaded is as new, so this file tells users of an older
 * Node.js what to do. An import by name would end the process with an error that names neither this package nor a version.
 */
import zlib from 'node:zlib';

const { crc32: found } = zlib as Partial<typeof zlib>;
if (found === undefined) {
  throw new Error(
    `nact-groups needs Node.js 20.19 or newer, of the line 22 at least 22.12; this is ${process.version}`,
  );
}

/** The CRC-32 of these bytes. */
export const crc32: typeof zlib.crc32 = found;
