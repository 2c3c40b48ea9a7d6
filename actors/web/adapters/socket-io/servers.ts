/**
 * The Socket.IO servers of a domain as one group, for all namespaces. A server multicasts a command, and may collect
 * the results of the others. The group's view says who has to answer, so a question does not wait for a server that has
 * died.
 *
 * A server sends its results straight to the asker, and replies with their number. So results may be larger than a
 * reply can be, and may come later, as the acknowledgements of clients do.
 *
 * A node has one member of a group. Its servers share that member, and reach each other without the network.
 * Commands and results reach every server in causal order, through the queue of microtasks. So listeners of the program
 * run outside the actor: they may ask the group, and their errors do not stop the member.
 */
import { dispatch, type Ref } from 'nact';
import {
  ask,
  type Context,
  environment,
  type GroupRef,
  leave,
  multicast,
  read,
  spawnMember,
  type View,
  views,
} from '../../../groups/api/index.js';
import { extensionsOf } from '../../../groups/api/extensions.js';
import { attempt, nothing, owned, type PackedCommand, type PackedResult } from './format.js';

/** The name of a command, equal at all servers. The commands of one origin arrive with rising numbers. */
export interface CommandId {
  readonly origin: string;
  readonly number: number;
}

/** A command on its way. `isExact` asks for exact results. */
export interface ServerRequest extends PackedCommand {
  readonly stamp: CommandId;
  readonly isExact: boolean;
}

/** How a server answers a question. */
export interface Answering<T = unknown> {
  /** Sends one result. */
  readonly give: (result: T) => void;
  /** Says how many results this server gives in all. */
  readonly count: (results: number) => void;
}

/** A result, or the reason why a server could not send it. */
export type ServerAnswer = PackedResult | { readonly fault: string };

/** A server of this node. */
export interface LocalServer {
  /** Gets the commands of all other servers. */
  obey(request: ServerRequest, answering: Answering<ServerAnswer>): void;
  /** Learns that the node was out of the group, and may have missed commands. */
  noteGap(): void;
}

/** A request, or only the number of `servers`. */
interface ServerMessage extends PackedCommand {
  /** The number of the question at its sender; 0 if the sender wants no results. */
  readonly question: number;
  /** The number of servers on the sender's node. */
  readonly servers?: number;
}

type ServerEnvelope = { readonly question: number } & ServerAnswer;

const unheard: Answering<ServerAnswer> = { give: () => undefined, count: () => undefined };

/** A program need not answer. If a server closes, the askers of older questions than these get their timeout. */
const unansweredMax = 256;

/** The members that the adapters of one node have spawned. */
class AdapterMembers {
  readonly byName = new Map<string, Servers>();
}

/** A node's link to all servers. */
export class Servers {
  readonly #ready: Promise<void>;
  readonly #group: GroupRef<ServerMessage, null, number>;
  readonly #forget: () => void;
  /** The servers of this node, each with the `count` of the questions that it has not answered. */
  readonly #listeners = new Map<LocalServer, Set<Answering['count']>>();
  readonly #questions = new Map<number, (answer: ServerAnswer, from: string) => void>();
  /** The number of servers of each other member of the view. */
  #peers = new Map<string, number>();
  #view: View | undefined;
  #users = 0;
  #asked = 0;

  /** Joins the group `name`, unless the node has. Each call needs its `close`. */
  static open(parent: Ref<never>, name: string): Servers {
    const { byName } = extensionsOf(environment(parent)).get(AdapterMembers);
    const forget = (): void => void (byName.get(name) === servers && byName.delete(name));
    const servers: Servers = byName.get(name) ?? new Servers(parent, name, forget);
    byName.set(name, servers);
    servers.#users += 1;
    return servers;
  }

  private constructor(parent: Ref<never>, name: string, forget: () => void) {
    this.#forget = forget;
    const take = (state: null, message: ServerMessage, ctx: Context<ServerMessage, number>): null => {
      if (ctx.from.id === ctx.me.id) ctx.reply(0);
      else this.#take(message, ctx);
      return state;
    };
    this.#group = spawnMember(parent, take, name, {
      initialState: null,
      order: 'causal',
      onView: (_state, view) => this.#takeView(view),
      onDirect: (_state, envelope, { from }) => this.#hear(envelope as ServerEnvelope, from.id),
    });
    this.#ready = new Promise((resolve, reject) => {
      const complete = (): void => {
        forget();
        // the read of a member that has ended says why it has
        read(this.#group, () => undefined).catch(reject);
      };
      views(this.#group).subscribe({ next: () => resolve(), complete });
    });
    this.#ready.catch(() => undefined);
  }

  /** Resolves when the node is in the group. Rejects if it never will be. */
  ready(): Promise<void> {
    return this.#ready;
  }

  /** Whether the node has been in the group. */
  get isReady(): boolean {
    return this.#view !== undefined;
  }

  /** The number of servers, those of this node included. */
  get size(): number {
    let size = this.#listeners.size;
    for (const servers of this.#peers.values()) size += servers;
    return Math.max(size, 1);
  }

  /** Adds a server of this node. */
  add(listener: LocalServer): void {
    this.#listeners.set(listener, new Set());
    if (this.isReady) this.#announce();
  }

  /** Sends a command to the other servers. Rejects if it could not be sent. */
  async tell(from: LocalServer, request: ServerRequest): Promise<void> {
    for (const sibling of this.#siblingsOf(from)) this.#pass(sibling, request, unheard);
    await multicast(this.#group, { ...request, question: 0 }).accepted;
  }

  /** Sends a command, and passes each result to `take`. Resolves when all are there, and rejects after `timeout`. */
  gather(
    from: LocalServer,
    request: ServerRequest,
    timeout: number,
    take: (result: PackedResult) => void,
  ): Promise<void> {
    const question = ++this.#asked;
    const here = 'a server of this process';
    const received = new Map<string, number>();
    /** How many results each node gives, once all have said so. */
    let counts: (readonly [member: string, results: number])[] | undefined;
    let timer: NodeJS.Timeout | undefined;
    return new Promise<void>((resolve, reject) => {
      const check = () => counts?.every(([member, results]) => (received.get(member) ?? 0) >= results) && resolve();
      this.#questions.set(question, (answer, member) => {
        if ('fault' in answer) return reject(new Error(`${member} cannot send its result: ${answer.fault}`));
        received.set(member, (received.get(member) ?? 0) + 1);
        try {
          take(answer);
        } catch (error) {
          return reject(error instanceof Error ? error : new Error(String(error)));
        }
        check();
      });
      const hear = (answer: ServerAnswer) => this.#hear({ question, ...owned(answer) }, here);
      const local = this.#askHere(this.#siblingsOf(from), request, hear);
      const remote = ask(this.#group, { ...request, question }, { replies: 'all', timeout });
      Promise.all([local, remote]).then(([results, replies]) => {
        counts = [[here, results], ...replies.map(({ member, value }) => [member.id, value] as const)];
        check();
      }, reject);
      timer = setTimeout(() => reject(new Error(`timeout: not all servers have answered in ${timeout} ms`)), timeout);
    }).finally(() => {
      clearTimeout(timer);
      this.#questions.delete(question);
    });
  }

  /** Ends one use, and that of its server. The last one leaves the group. */
  async close(listener: LocalServer): Promise<void> {
    // the member may stay for other servers, so no view tells the askers
    for (const count of this.#listeners.get(listener) ?? []) count(0);
    this.#listeners.delete(listener);
    if (--this.#users > 0) return this.isReady ? this.#announce() : undefined;
    this.#forget();
    await leave(this.#group);
  }

  #siblingsOf(listener: LocalServer): LocalServer[] {
    return [...this.#listeners.keys()].filter((other) => other !== listener);
  }

  #hear(envelope: ServerEnvelope, member: string): void {
    queueMicrotask(() => this.#questions.get(envelope.question)?.(envelope, member));
  }

  /** Where the node has several servers, each gets a copy. */
  #pass(listener: LocalServer, request: ServerRequest, answering: Answering<ServerAnswer>): void {
    const own = this.#listeners.size > 1 ? owned(request) : request;
    queueMicrotask(() => listener.obey(own, answering));
  }

  /** Asks servers of this node, and resolves with the number of their results. */
  async #askHere(servers: LocalServer[], request: ServerRequest, give: (each: ServerAnswer) => void): Promise<number> {
    const counts = servers.map((server) => {
      const open = this.#listeners.get(server) ?? new Set();
      let count!: Answering['count'];
      const counted = new Promise<number>((resolve) => (count = resolve));
      if (open.add(count).size > unansweredMax) open.delete(open.values().next().value as typeof count);
      this.#pass(server, request, { give, count });
      return counted.finally(() => open.delete(count));
    });
    return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
  }

  #take({ question, servers, ...message }: ServerMessage, ctx: Context<ServerMessage, number>): void {
    if (servers !== undefined) return void this.#peers.set(ctx.from.id, servers);
    const [all, request] = [[...this.#listeners.keys()], message as ServerRequest];
    if (question === 0) return all.forEach((server) => this.#pass(server, request, unheard));
    const counted = this.#askHere(all, request, (answer) => give(ctx.from.ref, { question, ...answer }));
    void counted.then((results) => ctx.reply(results));
  }

  #takeView(view: View): void {
    const me = view.members[view.rank]?.id;
    const last = this.#view;
    if (last && (view.previous !== last.id || me !== last.members[last.rank]?.id)) {
      for (const listener of this.#listeners.keys()) queueMicrotask(() => listener.noteGap());
    }
    this.#view = view;
    const others = view.members.filter(({ id }) => id !== me);
    this.#peers = new Map(others.map(({ id }) => [id, this.#peers.get(id) ?? 1]));
    if (this.#listeners.size !== 1) queueMicrotask(() => this.#announce());
  }

  /** Tells the others how many servers this node has. They assume one. A failure only makes `size` wrong for a view. */
  #announce(): void {
    attempt(() => multicast(this.#group, { command: nothing, question: 0, servers: this.#listeners.size }));
  }
}

function give(to: Ref<unknown>, envelope: ServerEnvelope): void {
  try {
    dispatch(to, envelope);
  } catch (error) {
    dispatch(to, { question: envelope.question, fault: String(error) } satisfies ServerEnvelope);
  }
}
