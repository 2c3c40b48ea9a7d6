/** The body of an answer that is written bit by bit, whatever carries it. */

/** No method throws or calls a handler before it has returned. After the close, each does nothing. */
export interface Sink {
  /** The bytes that its reader has not taken yet. */
  readonly bufferedBytes: number;
  /** For a ride: it has ended with a carrier that was renewed, so its client will be back. */
  readonly isRenewed?: boolean;
  /** Takes whole server-sent events, and leaves the bytes intact. If it returns false, `onDrain` follows when all is taken. */
  write(data: string | Uint8Array): boolean;
  /** Closes it after what has been written. */
  end(): void;
  /** Closes it at once. */
  destroy(): void;
  onDrain?: () => void;
  /** Called once, whichever side has closed it. */
  onClose?: () => void;
}
