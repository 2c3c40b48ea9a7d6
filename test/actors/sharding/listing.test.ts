/** `keys()`: its pages, its prefix and its cost. */
import test from 'ava';
import { KeyListings } from '../../../actors/groups/host/replica/key-listings.js';
import { createRandom, integer, pick } from '../../../transport/simulation/random.js';
import { first, keysUpTo, listed, lists, started, writeAll } from './kit.js';

/** About sixteen such keys fill a page. */
const long = (key: string): string => key.padEnd(4000, '.');

test('keys takes a prefix, and refuses what is none', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 2 }) });
  const keys = ['', 'k', ...keysUpTo(150).map(long)].sort();
  await writeAll(domain, keys, 'tea');
  for (const prefix of [undefined, '', 'k', 'k1', 'a', 'z']) {
    const wanted = keys.filter((key) => key.startsWith(prefix ?? ''));
    t.deepEqual(await domain.until(listed(first(domain).keys(prefix))), wanted);
  }
  await t.throwsAsync(listed(first(domain).keys(7 as never)), {
    name: 'InvalidOption',
    message: /a prefix .* not ‹7›/,
  });
});

test('a listing after an abandoned one has the keys that came between', async (t) => {
  const domain = await started(t, { spawn: (system) => lists(system, { shards: 1 }) });
  const keys = keysUpTo(40).map(long);
  await writeAll(domain, keys, 'tea');
  await domain.until(first(domain).keys()[Symbol.asyncIterator]().next());
  await writeAll(domain, ['a', 'z'], 'tea');
  t.deepEqual(await domain.until(listed(first(domain).keys())), ['a', ...keys.sort(), 'z']);
});

test('a listing goes through the keys once, while new ones come', (t) => {
  let passes = 0;
  const actors = new (class extends Map<string, unknown> {
    override keys() {
      passes += 1;
      return super.keys();
    }
  })(keysUpTo(500).map((key) => [long(key), 0]));
  const listings = new KeyListings();
  let pages = 0;
  for (let page = listings.pageOf(actors, null); page[1]; page = listings.pageOf(actors, page[0].at(-1) ?? null))
    listings.noteAdded(actors.set(`new${++pages}`, 0), `new${pages}`);
  t.deepEqual([pages, passes], [31, 1]);
});

test('a page depends on the keys alone, whatever was listed before', (t) => {
  const random = createRandom(1);
  const keys = keysUpTo(300).map(long);
  const actors = new Map(keys.map((key) => [key, 0]));
  const listings = new KeyListings();
  for (let step = 0; step < 1000; step++) {
    const key = pick(random, keys);
    if (!actors.delete(key)) listings.noteAdded(actors.set(key, 0), key);
    const [after, prefix] = [integer(random, 0, 2) ? null : pick(random, keys), pick(random, ['', 'k1', 'k2'])];
    const rest = [...actors.keys()].filter((each) => each.startsWith(prefix) && each > (after ?? '')).sort();
    t.deepEqual(listings.pageOf(actors, after, prefix), [rest.slice(0, 16), rest.length > 16]);
  }
});
