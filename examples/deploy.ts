/**
 * Rehearses a rolling deploy that changes the rule and the state of auctions, under bids and crashes.
 *
 * Three simulated processes hold the auctions on disk. The vase keeps its old bid of 100, and the new rule refuses 105.
 */
import { multicast, read, versions } from 'nact-groups';
import { spawnSharded } from 'nact-groups/sharding';
import { testDomain } from 'nact-groups/testkit';

interface Auction {
  readonly best: number;
  readonly bids: number;
}

const v0 = (best: number, bid: number): number => Math.max(best, bid);
const v1 = (auction: Auction, bid: number): Auction =>
  bid >= auction.best + 10 ? { best: bid, bids: auction.bids + 1 } : auction;
const previous = { version: 0, f: v0, initialState: 0, upgrade: (best: number) => ({ best, bids: 0 }) };
const props = { shards: 4 };

const old = await testDomain({
  groups: { voters: 3, directory: 'data' },
  spawn: (system) => spawnSharded(system, v0, 'auctions', { ...props, initialState: 0 }),
});
await old.until(multicast(old.node('a').actors.of('vase'), 100).delivered);

let offer = 0;
const shop = await old.deploy(
  (system) =>
    spawnSharded(system, v1, 'auctions', { ...props, initialState: { best: 0, bids: 0 }, version: 1, previous }),
  { crashes: 2, during: ({ actors }) => multicast(actors.of('clock'), (offer += 3)).delivered },
);

const auctions = shop.node('a').actors;
const { current, unneeded } = versions(auctions);
console.log(`version ${String(current)} runs, and version ${unneeded.join()} may go`);
for (const bid of [105, 110]) await shop.until(multicast(auctions.of('vase'), bid).delivered);
console.log(await shop.until(read(auctions.of('vase'), (auction) => auction)));
shop.stop();
