/** The options and the result of `backup` and `restore`. */

/**
 * The options of {@link backup}.
 *
 * @example
 * ```ts
 * const options: BackupOptions = { signal: AbortSignal.timeout(600_000) };
 * await backup(system, '/backups/monday', options);
 * ```
 */
export interface BackupOptions {
  /** Names of durable groups or sharded actors to leave out. After a restore they begin with their initial states. */
  readonly without?: readonly string[] | undefined;
  /** How long to wait for a silent node, or for a group without a member, in milliseconds. Default 20,000. */
  readonly wait?: number | undefined;
  /** Called after each piece. `bytes` begins anew with each phase, and goes back if a part has to be repeated. */
  readonly onProgress?:
    | ((progress: { phase: 'copying' | 'checking'; bytes: number; total: number }) => void)
    | undefined;
  /** Ends the work, and removes what it has written. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * What a backup holds.
 *
 * @example
 * ```ts
 * const made: Backup = await backup(system, '/backups/monday');
 * console.log(`${made.groups.length} groups and shards, ${made.bytes} bytes`);
 * ```
 */
export interface Backup {
  readonly domain: string;
  /** It has all that was durable at this time, in milliseconds since 1970. */
  readonly time: number;
  /** The durable groups. A group of shards has the name of its first shard. */
  readonly groups: readonly string[];
  /**
   * The program's groups that it does not hold: those that are only in memory, and those that `without` names. Objects
   * and keyed actors go by their name, and tools as in `nact-groups group list`, such as `tools.map.carts`.
   */
  readonly leftOut: readonly { readonly name: string; readonly why: 'memory' | 'without' }[];
  readonly bytes: number;
  /** The longest time for which a node has held back the sends of `ctx.send`, in milliseconds. */
  readonly pause: number;
}

/**
 * The options of {@link restore}.
 *
 * @example
 * ```ts
 * const options: RestoreOptions = { pack: true };
 * await restore('/backups/monday', '/srv/shop/data', options);
 * ```
 */
export interface RestoreOptions extends Pick<BackupOptions, 'onProgress' | 'signal'> {
  /**
   * Puts objects and sharded maps that have a group for each shard into few groups. Give all machines the same value.
   * Default true.
   */
  readonly pack?: boolean | undefined;
  /**
   * Makes a copy for a domain of this other name, as for staging. The timers, sends, unfinished calls, jobs and schedules
   * of the backup are held there until `nact-groups hold release`.
   */
  readonly domain?: string | undefined;
}

/**
 * The backup that {@link restore} has read, and what has become of its shards.
 *
 * @example
 * ```ts
 * const { sharded }: Restored = await restore('/backups/monday', '/srv/shop/data');
 * for (const { name, groups, whyNotPacked } of sharded) console.log(name, whyNotPacked ?? `is in ${groups} groups`);
 * ```
 */
export interface Restored extends Backup {
  /** One for each type of objects, sharded map or kind of keyed actors. */
  readonly sharded: readonly {
    readonly name: string;
    readonly shards: number;
    /** The number of its groups in the directory. */
    readonly groups: number;
    /** Set if those are the groups of the backup. */
    readonly whyNotPacked?: string;
  }[];
}
