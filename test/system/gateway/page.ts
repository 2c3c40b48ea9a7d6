/** A page that bids all the time with the library's client, and notes what it sees. */

/** The keys of the objects. */
export const lots: readonly string[] = ['vase', 'clock', 'lamp'];

/** The page's variable `notes`. */
export interface Notes {
  /** The results of its calls, by lot. */
  readonly confirmed: Readonly<Record<string, readonly string[]>>;
  /** Each text that a lot has shown: its price, and its last bid. */
  readonly shown: Readonly<Record<string, readonly string[]>>;
  /** The errors of calls and subscriptions. */
  readonly failures: readonly string[];
  /** The idempotency keys that the client has sent again. What the browser repeats by itself is not among them. */
  readonly repeated: readonly string[];
}

/** The bidder's name is the fragment of its address. `finish()` ends the bidding, and resolves with the {@link Notes}. */
export const page = `<!doctype html>
<title>Bids</title>
<link rel="icon" href="data:,">
<body>
<script type="module">
  import { connect } from '/client/index.js';

  const notes = (window.notes = { confirmed: {}, shown: {}, failures: [], repeated: [] });
  const fail = (error) => void notes.failures.push(error.code + ': ' + error.message);
  const [sent, send] = [new Set(), fetch];
  window.fetch = (url, options) => {
    const key = options.headers['idempotency-key'];
    if (key && sent.size === sent.add(key).size) notes.repeated.push(key);
    return send(url, options);
  };

  const client = (window.client = connect('/api', { headers: { bidder: location.hash.slice(1) } }));
  let isBidding = true;
  const bidding = ${JSON.stringify(lots)}.map(async (key) => {
    const [confirmed, shown] = [(notes.confirmed[key] = []), (notes.shown[key] = [])];
    const line = document.body.appendChild(document.createElement('p'));
    client.lots.of(key).watch(({ price, last }) => shown.push((line.textContent = price + ': ' + last)), fail);
    for (let serial = 0; isBidding; serial++) {
      await client.lots.of(key).bid(serial).then((bid) => confirmed.push(bid), fail);
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 200));
    }
  });
  window.finish = () => ((isBidding = false), Promise.all(bidding).then(() => notes));
</script>`;
