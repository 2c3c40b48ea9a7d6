/** What one search is about: the calls, the faults, and the rule that is left out. */

/** The rules that a world can lack. */
export type Rule =
  | 'a retry keeps its age'
  | 'an attempt has a fresh id'
  | 'a visit answers when confirmed'
  | "a reader's lock is stored"
  | 'a term inherits locks'
  | 'a visit runs on its given tip'
  | 'an intent has a fresh id'
  | 'an error drops its tips'
  | 'siblings that overlap give way'
  | 'calls take turns after an overlap'
  | 'a run outlasts its calls'
  | 'a decision leaves when confirmed'
  | 'readers are freed when confirmed'
  | 'an error frees when confirmed'
  | 'only the path to the tip counts'
  | 'a settle answers when confirmed'
  | 'a settle answers without a lock'
  | 'forgetting waits for all writers'
  | 'a term announces decisions'
  | 'a participant asks'
  | 'an inquiry waits for the attempt'
  | 'an inquiry answers when confirmed'
  | 'an inquiry proves the term'
  | 'the older wounds'
  | 'the younger waits'
  | 'the oldest claim comes first'
  | 'a staged decision ignores wounds'
  | 'patience ends'
  | 'a retry locks the obstacle first'
  | 'inner calls pass a waiting root'
  | 'a read waits for intents'
  | 'a query passes running attempts'
  | 'a backup holds answers of visits'
  | 'a backup holds decisions'
  | 'a backup holds answers of settles'
  | 'a backup holds answers of inquiries';

/** A method reads its object, makes its calls, and appends its name to the object. It catches the errors of its calls. */
export interface Method {
  /** One letter, unique in its world. */
  readonly name: string;
  readonly at: string;
  readonly calls?: readonly Method[];
  readonly onlyReads?: boolean;
  readonly throws?: boolean;
  readonly isParallel?: boolean;
  /** Before it ends, it waits for this object's intents as a query does. The query's result is not judged. */
  readonly queries?: string;
}

/** A call from outside any transaction. A `read` goes to a replica. */
export interface Call extends Method {
  readonly kind: 'atomic' | 'ordinary' | 'read';
  /** The ordinary method that makes this call, and keeps its key until the answer. */
  readonly caller?: string;
}

/** How often each fault may happen. */
export interface Faults {
  /** A coordinator ends. */
  crashes?: number;
  /** A coordinator is replaced, but runs on. */
  depositions?: number;
  /** A request arrives, and will arrive again. */
  repeats?: number;
  /** A backup is made and restored. */
  backups?: number;
  /** So many visits of ended attempts may be under way at once, and the others are lost. By default none is lost. */
  stragglers?: number;
}

/** Each object has a group of its own. */
export interface World {
  /** The oldest first. They begin in any order. */
  readonly calls: readonly Call[];
  readonly faults: Faults;
  readonly without?: Rule;
}

/** A method and all below it. */
function treeOf(method: Method): Method[] {
  return [method, ...(method.calls ?? []).flatMap(treeOf)];
}

/** A world, with its methods by name. */
export class Script {
  readonly objects: readonly string[];
  readonly #methods: ReadonlyMap<string, Method>;

  constructor(readonly world: World) {
    const methods = world.calls.flatMap(treeOf);
    this.#methods = new Map(methods.map((method) => [method.name, method]));
    this.objects = [...new Set(methods.map(({ at }) => at))];
  }

  has(rule: Rule): boolean {
    return this.world.without !== rule;
  }

  /** The id of an attempt or a run begins with its method's name. */
  methodOf(id: string): Method {
    return this.#methods.get(id.charAt(0)) as Method;
  }

  /** Lower is older. An id ends with `+` if the attempt has lost its age. */
  rankOf(attempt: string): number {
    const { calls } = this.world;
    return calls.findIndex(({ name }) => attempt.startsWith(name)) + (attempt.endsWith('+') ? calls.length : 0);
  }
}
