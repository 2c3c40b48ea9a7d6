/** The pages of a chat. They note all that they get. */
import type { Progress } from '../../../../actors/objects/index.js';

/** So many values does a run of the streaming method yield. */
export const wordsInPoem = 30;

/** A page's variable `notes`. */
export interface Notes {
  readonly user: string;
  readonly views: readonly { count: number; user: string }[];
  readonly heard: readonly { kind: string; event?: { count?: number; secretOf?: string; user: string } }[];
  /** The results of its calls of `say`. */
  readonly said: readonly number[];
  readonly poems: readonly { items: Progress<string>[]; run: string }[];
  readonly failures: readonly string[];
}

const head = `<!doctype html>
<link rel="icon" href="data:,">
<script>
  const query = new URLSearchParams(location.search);
  const notes = { user: query.get('user') ?? 'guest', views: [], heard: [], said: [], poems: [], failures: [] };
  const fail = (error) => void notes.failures.push(String(error));
  addEventListener('error', ({ message }) => fail(message));
  addEventListener('unhandledrejection', ({ reason }) => fail(reason));
  addEventListener('pageshow', ({ persisted }) => (window.isRestored = persisted));
  const hasReached = (count) =>
    notes.views.at(-1)?.count >= count &&
    (notes.heard.at(-1)?.kind === 'gap' || notes.heard.some(({ event }) => event?.count >= count));
</script>`;

/** Its query has the `user`. With `released` it has the released client. */
export const page = `${head}
<script type="module">
  const { connect, emitted, presence } = await import(query.has('released') ? '/released/index.js' : '/client/index.js');
  const send = fetch;
  const requests = [];
  window.fetch = (url, options) => {
    window.role = /&(carry|ride)=/.exec(url)?.[1] ?? window.role;
    const request = [Math.round(performance.now()), window.role];
    if (url.includes('page=')) requests.push(request);
    const answer = send(url, options);
    answer.then(({ status }) => status, String).then((end) => request.push(end, Math.round(performance.now())));
    return answer;
  };
  window.report = () => ({
    now: Math.round(performance.now()),
    status: client.status.get(),
    view: notes.views.at(-1),
    heard: notes.heard.slice(-3),
    requests: requests.slice(-8).map((request) => request.join(' ')),
  });
  window.client = connect('/api', { headers: { authorization: notes.user } });
  client.rooms.of('hall').watch((view) => notes.views.push(view), fail);
  emitted(client.talk.of('hall'), (item) => notes.heard.push(item), fail);
  window.others = presence(client.talk.of('hall'), '');
  others.subscribe(() => undefined);
  window.present = () => [notes.user, ...others.get().map(({ user }) => user)].sort().join();
  window.say = async () => {
    const count = await client.rooms.of('hall').say();
    notes.said.push(count);
    return count;
  };
  window.recite = async () => {
    const call = client.poets.of(notes.user + notes.poems.length).recite();
    const items = [];
    for await (const item of call) items.push(item);
    notes.poems.push({ items, run: await call });
  };
  window.hum = async () => {
    for await (const { value } of client.poets.of('hum ' + notes.user).hum()) window.isHumming = value === notes.user;
  };
  let isBusy = true;
  const loops = [];
  window.repeat = (act) => void loops.push((async () => { while (isBusy) await act(); })());
  window.finish = () => ((isBusy = false), Promise.all(loops));
</script>`;

/** A page without the client. An `EventSource` resumes only one path, so it has two. */
export const sourcePage = `${head}
<script>
  const follow = (path, type, list) => {
    const source = new EventSource('/api/watch?watch=' + path);
    source.addEventListener(type, ({ data }) => list.push(JSON.parse(data).value));
    source.onerror = () => source.readyState === EventSource.CLOSED && fail('the EventSource has given up');
  };
  follow('rooms/hall', 'message', notes.views);
  follow('talk:events/hall', 'emitted', notes.heard);
</script>`;
