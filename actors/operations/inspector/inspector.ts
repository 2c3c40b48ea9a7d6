/**
 * `inspector({ port })` serves a page for the browser that shows the domain of a node. It is a nact plugin and is given
 * after `groups`.
 */
import type { Plugin } from 'nact';
import { checkedFlag, checkKeys, count, optional } from '../../groups/host/options/options.js';
import { messageOf } from '../../../transport/errors.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import { hosts } from '../../groups/host/registry.js';
import type { NactSystem } from '../../groups/host/nact/nact-internals.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { chooseToken, type Data } from './asking.js';
import { answerPage } from './data.js';
import type { ServerOptions } from './server.js';
import { vantageOf } from './vantage.js';
import { Watching } from './watching.js';

/**
 * Options of {@link inspector}.
 *
 * @example
 * ```ts
 * const look = inspector({ port: 8080, host: '0.0.0.0', names: ['shop.example'] }); // behind a proxy that asks who one is
 * ```
 */
export interface InspectorOptions {
  /** Port to listen on; default 0: a free port, see `url`. A cluster's worker takes a free one if this is in use. */
  readonly port?: number | undefined;
  /**
   * Address to listen on; default 127.0.0.1. Whoever reaches it sees the names of nodes and groups, their health,
   * and who waits for whom. Keys, values, jobs, metadata and summaries need the `token`.
   */
  readonly host?: string | undefined;
  /** Names by which browsers may call the server, besides `localhost` and addresses; needed behind a proxy. */
  readonly names?: readonly string[] | undefined;
  /**
   * The secret with which the page shows users' data, metadata and summaries: 16 to 512 ASCII characters without spaces.
   * Default: the variable `NACT_GROUPS_INSPECTOR_TOKEN`, or else a random one, see `privateUrl`.
   */
  readonly token?: string | undefined;
  /** Lets whoever has the token change keys and jobs and release locks, as far as `authorize` agrees; default false. */
  readonly allowChanges?: boolean | undefined;
  /** Lets whoever has the token read objects and keyed actors, as far as `authorize` agrees; default false. */
  readonly showObjects?: boolean | undefined;
}

/**
 * The result of {@link inspector}: a plugin for `start`, with the address of the page.
 *
 * @example
 * ```ts
 * const look: Inspector = inspector();
 * start(groups({ domain: 'shop' }), look);
 * console.log(`open ${await look.url}`);
 * process.once('SIGUSR2', () => look.close());
 * ```
 */
export interface Inspector extends Plugin {
  /**
   * The address of the page. Resolves when the page can be opened; rejects with {@link InvalidOption} if the port
   * cannot be used.
   */
  readonly url: Promise<string>;
  /** The same address with the token. There the page also shows users' data, metadata and summaries. Keep it secret. */
  readonly privateUrl: Promise<string>;
  /** Closes the page. This happens by itself when all its systems have left their domains. */
  readonly close: () => void;
}

const known = [
  'port',
  'host',
  'names',
  'token',
  'allowChanges',
  'showObjects',
] as const satisfies readonly (keyof InspectorOptions)[];

/**
 * Serves a page for the browser that shows a node's domain live: nodes and their health, groups and views, which
 * messages each member has received, who waits for whom, rates and latencies. If several systems of a process get the
 * same inspector, the page shows all of them.
 *
 * At `privateUrl` it also shows metadata, summaries, the keys of maps, jobs and locks. It changes data only with `allowChanges`. With
 * `showObjects` it shows objects there too.
 *
 * The page costs nothing while nobody has it open. Throws {@link InvalidOption}; `start` throws it
 * too if `groups` does not come before the inspector.
 *
 * @example
 * ```ts
 * const look = inspector({ port: 8080 });
 * const system = start(groups({ domain: 'shop' }), look);
 * console.log(await look.url);
 * ```
 */
export function inspector(options: InspectorOptions = {}): Inspector {
  const { url, privateUrl, show, close } = openInspector(options);
  const plugin = (system: unknown): void => {
    const host = hosts.get((system as NactSystem).name);
    if (host === undefined || host.system !== system)
      throw new InvalidOption('the inspector needs groups() before it: start(groups({ domain }), inspector({ port }))');
    show(vantageOf(host));
    url.then(
      (address) => host.log.info(`the inspector is at ${address}`),
      (error: unknown) => host.log.error(messageOf(error)),
    );
  };
  return Object.assign(plugin, { url, privateUrl, close });
}

/** What the page tells its user to do. That depends on how the inspector was started. */
const inProgram = {
  forToken: "Open the address in the inspector's privateUrl, or enter its option token or NACT_GROUPS_INSPECTOR_TOKEN.",
  forChanges: 'To change data, start it as inspector({ allowChanges: true }).',
  forObjects: 'To see objects, start the inspector as inspector({ showObjects: true }).',
};

/**
 * Opens the page, which shows nothing until `show` adds a vantage point. Throws {@link InvalidOption}. So does `show`,
 * if another inspector observes there or if this one is closed.
 */
export function openInspector(options: InspectorOptions, advice = inProgram) {
  const where = checked(options);
  const watching = new Watching();
  const open = watching.open.bind(watching);
  const data = dataOf(watching, options, advice);
  const started = import('./server.js').then(({ listenAt }) => listenAt(where, { files: new Map(), open, data }));
  const url = started.then(({ url, close }) => {
    void watching.closed.promise.then(close);
    return url;
  });
  const privateUrl = url.then((address) => `${address}#token=${encodeURIComponent(data.token)}`);
  // callers learn of the error through `url`; without a caller it must not end the process
  privateUrl.catch(() => undefined);
  return { url, privateUrl, show: watching.add.bind(watching), close: watching.close.bind(watching) };
}

function dataOf(
  watching: Watching,
  { token, allowChanges = false, showObjects = false }: InspectorOptions,
  advice = inProgram,
): Data {
  checkedFlag('allowChanges', allowChanges);
  const whyNoObjects = checkedFlag('showObjects', showObjects) ? null : advice.forObjects;
  const whyReadOnly = allowChanges ? null : `This inspector only reads. ${advice.forChanges}`;
  return {
    token: chooseToken(token, process.env),
    tokenAdvice: advice.forToken,
    async answer(request) {
      const from = watching.monitorOf(request)?.from;
      // another system of the process may be in another domain, with a map of the same name
      if (from === undefined || (request.node !== null && from.id() !== request.node))
        throw new RequestFailed('missing', `the inspector does not look from ${request.node ?? 'any node'} now`);
      return answerPage(from.operator(), { whyReadOnly, whyNoObjects }, request);
    },
  };
}

function checked(options: InspectorOptions): ServerOptions {
  checkKeys('inspector()', options, known);
  const { port = 0, host = '127.0.0.1', names = [] } = options;
  const isNames = (list: unknown): boolean => Array.isArray(list) && list.every((name) => typeof name === 'string');
  return {
    port: count('port', port, 0, 65_535),
    host: optional('host', host, (text) => typeof text === 'string' && text !== '', 'an address to listen on'),
    names: optional('names', names, isNames, 'a list of host names'),
  };
}
