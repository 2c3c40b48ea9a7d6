/**
 * Asks all nodes what is wrong with their sharded actors. Only a holder knows of a failing send, and only the process that
 * has tried knows of an unreadable object. It asks only while somebody takes snapshots.
 */
import type { NodeId } from '../../../lib/ids.js';
import type { NodeInfo } from '../../../lib/membership/configuration.js';
import type { AdminActions } from '../../groups/admin/requests.js';
import type { Troubles } from '../../groups/admin/troubles.js';
import type { Vantage } from './vantage.js';

/** A node is asked again so many milliseconds after its answer. */
const pauseMillis = 2000;
/** It has so long to answer. The page's other requests to that node wait meanwhile. */
const waitMillis = 2000;
/** An older answer is of a page that was closed long ago. */
const keptMillis = 30_000;

type Answer = AdminActions['shards.troubles']['answer'];

/** The latest answers of the nodes, for one vantage point. */
export class TroublePoll {
  /** The answer is null if the node has given none. */
  readonly #answers = new Map<NodeId, { readonly answer: Answer | null; readonly at: number }>();
  readonly #asked = new Set<NodeId>();

  constructor(private readonly from: Vantage) {}

  /** Asks those of the domain's nodes whose turn has come, and forgets all others. */
  renew(nodes: readonly NodeInfo[]): void {
    const now = performance.now();
    const ids = new Set(nodes.map(({ id }) => id));
    for (const [id, { at }] of this.#answers) if (!ids.has(id) || now - at > keptMillis) this.#answers.delete(id);
    for (const node of nodes) {
      const { at = -Infinity } = this.#answers.get(node.id) ?? {};
      if (!this.#asked.has(node.id) && now - at >= pauseMillis) void this.#ask(node);
    }
  }

  /** What these nodes have said of a type: null for each that has not answered, and undefined before its first turn ends. */
  of(type: string, nodes: readonly NodeId[]): (Troubles | null | undefined)[] {
    return nodes.map((node) => {
      const known = this.#answers.get(node);
      return known && (known.answer?.get(type) ?? null);
    });
  }

  async #ask(node: NodeInfo): Promise<void> {
    this.#asked.add(node.id);
    const request = { group: null, action: 'shards.troubles', args: null };
    const said = await this.from
      .operator()
      .sendTo(node, request, waitMillis)
      .catch(() => null);
    this.#asked.delete(node.id);
    this.#answers.set(node.id, { answer: said instanceof Map ? (said as Answer) : null, at: performance.now() });
  }
}
