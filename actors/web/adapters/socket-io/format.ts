/**
 * How a server packs commands and results. With Socket.IO's own parser that is JSON with binary data.
 *
 * A custom parser may keep what JSON loses. Then a program's values travel *exactly*, in one of two forms:
 *
 * - As the parser's frames. A broadcast goes so if the parser writes the same frames again from what it reads in them.
 * - By the library's codec. What that refuses, such as instances of classes, goes as frames too.
 *
 * A command also has its JSON, for servers with another parser.
 */
import { isDeepStrictEqual } from 'node:util';
import { randomUUID } from 'node:crypto';
import type { Environment } from '../../../groups/api/index.js';
import { type Command, isRecoveryRpc, noNamespace, packetTypes, type RecoveryRpc } from './commands.js';

/** A value as a message of a group. In the JSON, `mark` and an index stand for each of the binaries. */
interface PackedJson {
  readonly json: string;
  readonly mark: string;
  readonly binaries: readonly Uint8Array[];
}

/** A list of values, exactly. */
export type Exact = { readonly bytes: Uint8Array } | { readonly frames: PackedJson };

/** A packed command. `rest` is the command without its values. */
export interface PackedCommand {
  readonly command: PackedJson;
  readonly exact?: { readonly rest: PackedJson; readonly values: Exact };
}

/** A packed result. */
export type PackedResult = { readonly result: PackedJson } | { readonly exact: Exact };

/** Socket.IO's option `parser`. */
export interface Parser {
  readonly Encoder: new () => { encode(packet: object): unknown[] };
  readonly Decoder: new () => {
    on(event: 'decoded', listener: (packet: { readonly data: unknown[] }) => void): unknown;
    add(frame: unknown): void;
    destroy(): void;
  };
}

/** A command that no server acts on. */
export const nothing = pack(noNamespace);

const eventHead = { type: packetTypes.event, nsp: '/' };
const ackHead = { type: packetTypes.ack, nsp: '/', id: 0 };

/** Room for the rest of a message, in bytes. */
const overheadBytes = 1024;

/** The format of one server. */
export class Format {
  constructor(
    /** Set if this server has a custom parser. */
    readonly parser: Parser | undefined,
    private readonly env: Environment,
  ) {}

  /** Packs a command. Throws if its values cannot be sent. */
  pack(command: Command | RecoveryRpc): PackedCommand {
    const exactly = this.parser !== undefined && !isRecoveryRpc(command) && this.#valuesIn(command);
    if (!exactly) return { command: pack(command) };
    const exact = { rest: pack(withValues(command, [])), values: exactly };
    const both = { command: attempt(() => pack(command)) ?? nothing, exact };
    return bytesOf(both) + overheadBytes > this.env.messageBytesMax ? { command: nothing, exact } : both;
  }

  /** Unpacks a command. Values that another parser than this server's has written come as JSON. */
  unpack({ command, exact }: PackedCommand): Command | RecoveryRpc {
    const values = exact && attempt(() => this.#valuesOf(exact.values));
    return values ? withValues(unpack(exact.rest) as Command, values) : (unpack(command) as Command | RecoveryRpc);
  }

  /** Packs a result, `isExact` if the asker has a custom parser. Throws if it cannot be sent. */
  packResult(value: unknown, isExact: boolean): PackedResult {
    const exact = isExact && this.#exactly([value], ackHead);
    return exact ? { exact } : { result: pack(value) };
  }

  /** Unpacks a result. Throws if another parser than this server's has written it. */
  unpackResult(result: PackedResult): unknown {
    return 'exact' in result ? this.#valuesOf(result.exact)[0] : unpack(result.result);
  }

  #valuesIn(command: Command): Exact | undefined {
    if ('args' in command) return this.#exactly(command.args, eventHead);
    if (!('packet' in command)) return undefined;
    const { data } = command.packet;
    const framed = this.#framed(data, eventHead);
    const again = framed && attempt(() => this.#framed(this.#valuesOf(framed), eventHead));
    const isRepeatable = again && isDeepStrictEqual(unpack(again.frames), unpack(framed.frames));
    return isRepeatable ? framed : this.#exactly(data, eventHead);
  }

  #exactly(data: readonly unknown[], head: object): Exact | undefined {
    return attempt(() => ({ bytes: this.env.codec.encode(data) })) ?? this.#framed(data, head);
  }

  #framed(data: readonly unknown[], head: object): { readonly frames: PackedJson } | undefined {
    const { parser } = this;
    return parser && attempt(() => ({ frames: pack(new parser.Encoder().encode({ ...head, data })) }));
  }

  #valuesOf(exact: Exact): unknown[] {
    // copies, because decoded binaries may share their memory, and a program may change them
    if ('bytes' in exact) return this.env.codec.decode(Buffer.from(bufferOf(exact.bytes))) as unknown[];
    const decoder = this.parser && new this.parser.Decoder();
    let values: unknown[] | undefined;
    decoder?.on('decoded', ({ data }) => (values = data));
    for (const frame of unpack(owned(exact.frames)) as unknown[]) decoder?.add(frame);
    decoder?.destroy();
    if (values === undefined) throw new Error("cannot read another server's value: give all servers the same parser");
    return values;
  }
}

/** About how many bytes packed data holds. */
export function bytesOf(packed: unknown): number {
  if (typeof packed === 'string') return Buffer.byteLength(packed);
  if (ArrayBuffer.isView(packed)) return packed.byteLength;
  if (typeof packed !== 'object' || packed === null) return 8;
  return Object.values(packed).reduce((sum: number, part) => sum + bytesOf(part), 32);
}

/** A copy of packed data that shares no bytes with a program's buffers, and keeps no larger buffer alive. */
export function owned<T>(packed: T): T {
  if (packed instanceof Uint8Array) return new Uint8Array(packed) as T;
  if (typeof packed !== 'object' || packed === null) return packed;
  if (Array.isArray(packed)) return packed.map(owned) as T;
  return Object.fromEntries(Object.entries(packed).map(([key, part]) => [key, owned(part)])) as T;
}

/** What `run` returns, or undefined if it throws. */
export function attempt<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

function withValues(command: Command, values: readonly unknown[]): Command {
  if ('packet' in command) return { ...command, packet: { ...command.packet, data: values } };
  return 'args' in command ? { ...command, args: values } : command;
}

/**
 * Packs a value by Socket.IO's own rules: JSON, with binary data at any depth. So a client gets the
 * same whichever server it is connected to, also for instances of classes, which a group's messages cannot hold.
 * Throws what `JSON.stringify` throws.
 */
function pack(value: unknown): PackedJson {
  const binaries: Uint8Array[] = [];
  let mark = '';
  const marked = (item: unknown): unknown => {
    if (!isBinary(item)) return item;
    // random, so that no text of a client can pass for it
    mark ||= randomUUID();
    return `${mark}${binaries.push(bufferOf(item)) - 1}`;
  };
  // replaces a binary within its parent, before a Buffer's `toJSON` makes a list of all its bytes
  const json = JSON.stringify({ value }, (_key, parent: unknown) => {
    if (typeof parent !== 'object' || parent === null || !Object.values(parent).some(isBinary)) return parent;
    if (Array.isArray(parent)) return parent.map(marked);
    return Object.fromEntries(Object.entries(parent).map(([key, item]) => [key, marked(item)]));
  });
  return { json, mark, binaries };
}

/** Unpacks a value. Binary data arrives as Buffers. */
function unpack({ json, mark, binaries }: PackedJson): unknown {
  const revive = (_key: string, item: unknown): unknown => {
    const bytes = typeof item === 'string' && item.startsWith(mark) && binaries[Number(item.slice(mark.length))];
    return bytes ? bufferOf(bytes) : item;
  };
  return (JSON.parse(json, binaries.length === 0 ? undefined : revive) as { readonly value: unknown }).value;
}

function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return value instanceof ArrayBuffer || ArrayBuffer.isView(value);
}

/** The same bytes as a Buffer. */
function bufferOf(data: ArrayBuffer | ArrayBufferView): Buffer {
  return ArrayBuffer.isView(data) ? Buffer.from(data.buffer, data.byteOffset, data.byteLength) : Buffer.from(data);
}
