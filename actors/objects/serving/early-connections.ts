/** Keeps the connections of a term that still waits for its first rows. Their clients bound what they send unanswered. */
import type { Cells, Connection } from '../../sharding/layer.js';

/** The early connections of one term. */
export class EarlyConnections {
  readonly #waiting = new Map<Connection, Cells[]>();

  /** Keeps a connection and its messages, unless it closes. */
  add(connection: Connection): void {
    const messages: Cells[] = [];
    this.#waiting.set(connection, messages);
    connection.onMessage = (cells) => messages.push(cells);
    connection.onClose = () => this.#waiting.delete(connection);
  }

  /** Hands each connection to `serve`, and then gives it its messages again. */
  admit(serve: (connection: Connection) => void): void {
    for (const [connection, messages] of this.#waiting) {
      serve(connection);
      for (const cells of messages) connection.onMessage?.(cells);
    }
    this.#waiting.clear();
  }
}
