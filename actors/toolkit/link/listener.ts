/** The part of a tool that lives in one process and follows its link. */
export interface ToolListener {
  /** A session has begun. Operations that this function sends go ahead of the queued calls. */
  opened?(): void;
  notice?(notice: never): void;
  /** The others may go on without this process from now on. The session may still survive. */
  cut?(why: Error): void;
  /** A partition has lasted so long that calls fail, unless they may wait. */
  refused?(why: Error): void;
  /** The session has survived a partition or a stall. */
  confirmed?(): void;
  /** The process leaves the group. Operations that this function sends are its last. */
  stopping?(): void;
  /** The session is over. Comes after `cut`. */
  closed?(): void;
  /** There is no session, and none in sight. */
  failed?(why: Error): void;
  /** The link is over for good. Comes after `failed`. */
  ended?(why: Error): void;
}
