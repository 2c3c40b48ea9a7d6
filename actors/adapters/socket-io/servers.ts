/**
 * The Socket.IO servers of a domain as one group, for all namespaces. A server tells the others a command, or gathers
 * their results. The group's view says who has to answer, so a question does not wait for a server that has died.
 *
 * A server sends its results straight to the asker, and replies with their number. So results may be larger than a reply
 * can be, and may come later, as the acknowledgements of clients do.
 */
import { dispatch, type Ref } from 'nact';
import { ask, type Context, type GroupRef, leave, multicast, type Replies, spawnMember } from '../../index.js';
import { pack, type Packed, unpack } from './values.js';

/** How a server answers a question. */
export interface Answering {
  /** Sends one result. */
  readonly give: (result: unknown) => void;
  /** Says how many results this server gives in all. */
  readonly count: (results: number) => void;
}

interface Message {
  readonly command: Packed;
  /** The number of the question at its sender; 0 if the sender wants no results. */
  readonly question: number;
}

/** A result, or the reason why a server could not send it. */
type Letter = { readonly question: number } & ({ readonly result: Packed } | { readonly fault: string });

/** This server's link to the others. */
export class Servers<Command> {
  /** The number of servers, this one included. */
  size = 1;
  readonly #group: GroupRef<Message, null, number>;
  readonly #questions = new Map<number, (letter: Letter, from: string) => void>();
  #asked = 0;

  /** Joins the group `name`. `obey` gets the commands of the other servers. */
  constructor(system: Ref<never>, name: string, obey: (command: Command, answering: Answering) => void) {
    // Listeners of the program run outside the actor: they may ask the group, and their errors must not stop the member.
    const take = (state: null, { command, question }: Message, ctx: Context<Message, number>): null => {
      if (ctx.from.id === ctx.me.id) ctx.reply(0);
      else queueMicrotask(() => obey(unpack(command) as Command, answering(question, ctx)));
      return state;
    };
    this.#group = spawnMember(system, take, name, {
      initialState: null,
      order: 'causal',
      onView: (_state, { members }) => void (this.size = members.length),
      onDirect: (_state, letter, { from }) =>
        this.#questions.get((letter as Letter).question)?.(letter as Letter, from.id),
    });
  }

  /** Sends a command to the other servers. Rejects if it could not be sent. */
  async tell(command: Command): Promise<void> {
    await multicast(this.#group, { command: pack(command), question: 0 }).accepted;
  }

  /** Sends a command, and passes each result to `take`. Resolves when all are there, and rejects after `timeout`. */
  gather(command: Command, timeout: number, take: (result: unknown) => void): Promise<void> {
    const question = ++this.#asked;
    const received = new Map<string, number>();
    let counts: Replies<number> | undefined;
    let timer: NodeJS.Timeout | undefined;
    return new Promise<void>((resolve, reject) => {
      const check = (): void => {
        if (counts?.every(({ member, value }) => (received.get(member.id) ?? 0) >= value)) resolve();
      };
      this.#questions.set(question, (letter, from) => {
        if ('fault' in letter) return reject(new Error(`${from} cannot send its result: ${letter.fault}`));
        received.set(from, (received.get(from) ?? 0) + 1);
        take(unpack(letter.result));
        check();
      });
      ask(this.#group, { command: pack(command), question }, { replies: 'all', timeout }).then((replies) => {
        counts = replies;
        check();
      }, reject);
      timer = setTimeout(() => reject(new Error(`timeout: not all servers have answered in ${timeout} ms`)), timeout);
    }).finally(() => {
      clearTimeout(timer);
      this.#questions.delete(question);
    });
  }

  /** Leaves the group. */
  close(): Promise<void> {
    return leave(this.#group);
  }
}

function answering(question: number, ctx: Context<Message, number>): Answering {
  return {
    count: (results) => ctx.reply(results),
    give(result) {
      try {
        dispatch(ctx.from.ref, { question, result: pack(result) } satisfies Letter);
      } catch (error) {
        dispatch(ctx.from.ref, { question, fault: String(error) } satisfies Letter);
      }
    },
  };
}
