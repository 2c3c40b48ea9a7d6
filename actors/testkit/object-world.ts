/** One `testObject` and the objects that it names, directly or not. Each comes into being when it is first named. */
import { InvalidOption } from '../groups/api/index.js';
import { defaultCodec } from '../storage/codec/codec.js';
import { checkOptions, invalid } from '../groups/errors/checks.js';
import { anyRefs } from '../groups/messages/references.js';
import type { Code } from '../objects/model/definition.js';
import { checkDefinition, type Directory } from '../objects/model/directory.js';
import { Misused } from './errors.js';
import { type Peer, Peers } from './object-peers.js';

/** So many sends in one delivery count as an endless loop. */
const sendsMax = 20_000;

/** A committed send. Those between the same two objects run in order. */
interface Letter {
  readonly sender: object;
  readonly target: Peer;
  readonly run: () => Promise<unknown>;
}

/** The ref to an object under test. Its methods are its own properties. */
export class TestRef {
  constructor(readonly key: string) {}
}

/** What these objects share. */
export class World implements Directory {
  /** A ref or a target is stored as its place here. */
  readonly refs: unknown[] = [];
  readonly codec = defaultCodec({
    isRef: (value) => value instanceof TestRef || anyRefs.isRef(value),
    pack: (ref) => this.placeOf(ref),
    unpack: (place) => this.refs[place as number],
  });
  readonly services = new Map<string, unknown>();
  /** True once a method has used `ctx.objects`. */
  hasNamed = false;
  readonly #types = new Map<Code, Peers>();
  readonly #byRef = new Map<unknown, Peer>();
  readonly #letters: Letter[] = [];

  constructor(private readonly make: (world: World, peers: Peers, key: string, options: object) => Peer) {}

  placeOf(each: unknown): number {
    return this.refs.includes(each) ? this.refs.indexOf(each) : this.refs.push(each) - 1;
  }

  /** The object with this key. Only one that nothing has named yet takes options. */
  peerAt(definition: Code, key: string, options?: object): Peer {
    if (typeof key !== 'string') throw invalid('a key', 'a string', key);
    const peers = this.#peersOf(definition);
    const known = peers.byKey.get(key);
    if (known && options) throw new Misused(`the object '${key}' is in use already: give its options before any call`);
    const peer = known ?? this.make(this, peers, key, options ?? {});
    peers.byKey.set(key, peer);
    this.#byRef.set(peer.shown.ref, peer);
    return peer;
  }

  objectsOf(definition: Code): unknown {
    this.hasNamed = true;
    const peers = this.#peersOf(definition);
    return {
      of: (key: string) => this.peerAt(definition, key).shown.ref,
      // any object's kind has the indexes, and this one joins no list
      index: (name: string) => peers.index(this.make(this, peers, '', {}).type, name),
      count: async () => peers.keys().length,
      async *keys(prefix = '') {
        yield* peers.keys().filter((key) => key.startsWith(prefix));
      },
    };
  }

  serviceOf(name: string): unknown {
    if (this.services.has(name)) return this.services.get(name);
    throw new InvalidOption(`this test lacks the service '${name}': call provide(service, double) of the testObject`);
  }

  /** See `ObjectUnderTest.replace`. */
  replace(definition: Code, methods: object): void {
    const peers = this.#peersOf(definition);
    checkOptions('replace', methods, Object.keys(definition.methods));
    peers.code = { ...peers.code, methods: { ...peers.code.methods, ...methods } };
    for (const { type } of peers.byKey.values()) type.load(peers.code, type.limits);
  }

  /** Keeps a committed send for {@link deliver}, if its target is here. */
  post(sender: object, to: unknown, message: unknown): void {
    const target = this.#byRef.get(to);
    if (target) this.#letters.push({ sender, target, run: target.letterOf(message) });
  }

  /** See `ObjectUnderTest.deliver`. */
  async deliver(): Promise<void> {
    const failures: (Letter & { readonly error: unknown })[] = [];
    const isFree = ({ sender, target }: Letter): boolean =>
      !failures.some((each) => each.sender === sender && each.target === target);
    for (let count = 0; count < sendsMax; count++) {
      const letter = this.#letters.find(isFree);
      if (!letter && failures[0]) throw failures[0].error;
      if (!letter) return;
      this.#letters.splice(this.#letters.indexOf(letter), 1);
      await letter.run().catch((error: unknown) => {
        this.#letters.unshift(letter);
        failures.push({ ...letter, error });
      });
    }
    throw new Misused(`sends keep causing sends, ${sendsMax} so far`);
  }

  #peersOf(definition: Code): Peers {
    checkDefinition('the definition', definition);
    const { size } = this.#types;
    const peers = this.#types.get(definition) ?? new Peers(definition, size > 0 ? `${size}/` : '');
    // as in a domain, a previous definition names the same type
    for (let code: Code | undefined = definition; code && !this.#types.has(code); code = code.previous)
      this.#types.set(code, peers);
    return peers;
  }
}
