/** Shows on a node's beacon which data directories its domain runs on, and reads what this user's other nodes show. */
import { isDeepStrictEqual } from 'node:util';
import type { Transport } from '../transport.js';
import { readBeacons } from './beacon.js';
import type { Listing } from './listing.js';

/** `Transport.directories` for a listed node. `relist` puts the changed listing on the beacon. */
export function listedDirectories(listing: Listing, relist: () => void): NonNullable<Transport['directories']> {
  return {
    show(ids) {
      if (isDeepStrictEqual(ids, listing.directories)) return;
      listing.directories = ids;
      relist();
    },
    showOnlyOthers(id) {
      try {
        // another user must not be able to hold a start up
        const own = readBeacons().filter(({ uid }) => uid === process.geteuid?.());
        return listing.showsOnlyOtherDirectories(own, id);
      } catch {
        // such as too many open files. The caller asks again, and a domain may be there
        return true;
      }
    },
  };
}
