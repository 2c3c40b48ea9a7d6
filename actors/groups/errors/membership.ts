/** Errors of starting a node, and of being in a domain or a group. */

/**
 * This node has no member of the group: the member left, was stopped, or never existed.
 *
 * @example
 * ```ts
 * await leave(stock);
 * await read(stock, (state) => state['tea']).catch((error: unknown) => {
 *   if (error instanceof NotAMember) console.log(error.why); // ask the group instead, through a groupRef
 * });
 * ```
 */
export class NotAMember extends Error {
  override readonly name = 'NotAMember';
  constructor(
    readonly group: string,
    readonly why: string,
  ) {
    super(`this node is not a member of '${group}': ${why}`);
  }
}

/**
 * The domain refused this node: another living node has its name, its protocol or a setting differs, or `authorize` said no.
 *
 * @example
 * ```ts
 * try {
 *   await ready(system);
 * } catch (error) {
 *   if (!(error instanceof DomainRefused)) throw error;
 *   console.error(error.why); // trying again does not help
 *   process.exitCode = 1;
 * }
 * ```
 */
export class DomainRefused extends Error {
  override readonly name = 'DomainRefused';
  constructor(
    readonly domain: string,
    readonly why: string,
  ) {
    super(`domain '${domain}' refused this node: ${why}`);
  }
}

/**
 * The group refused this member: the other members have another kind, order or codec, or `authorize` said no.
 *
 * @example
 * ```ts
 * try {
 *   multicast(stock, change);
 * } catch (error) {
 *   if (error instanceof GroupRefused) console.error(`${error.group}: ${error.why}`); // spawn it as the others do
 * }
 * ```
 */
export class GroupRefused extends Error {
  override readonly name = 'GroupRefused';
  constructor(
    readonly group: string,
    readonly why: string,
  ) {
    super(`this node cannot join group '${group}': ${why}`);
  }
}

/**
 * This node has a member of the group already. A node has at most one.
 *
 * @example
 * ```ts
 * const open = () => spawnReplicated(system, apply, 'stock', { initialState: {} });
 * open();
 * try {
 *   open();
 * } catch (error) {
 *   if (error instanceof DuplicateMember) console.log(`${error.path} is there: use its ref`);
 * }
 * ```
 */
export class DuplicateMember extends Error {
  override readonly name = 'DuplicateMember';
  constructor(
    readonly group: string,
    readonly path: string,
  ) {
    super(`this node has a member of group '${group}' already, ${path}; use its ref, or let it leave first`);
  }
}

/**
 * The system was not started with `groups()`, or has left its domain.
 *
 * @example
 * ```ts
 * const local = start(); // without groups({ domain })
 * try {
 *   groupRef(local, 'stock');
 * } catch (error) {
 *   if (error instanceof NotInDomain) console.log(error.message);
 * }
 * ```
 */
export class NotInDomain extends Error {
  override readonly name = 'NotInDomain';
}

/**
 * `forceOn` did not force the domain on. `why` says what to do instead.
 *
 * @example
 * ```ts
 * try {
 *   await domain(system).forceOn(['a', 'b']);
 * } catch (error) {
 *   if (error instanceof CannotForce) console.error(error.why); // says which nodes to name
 * }
 * ```
 */
export class CannotForce extends Error {
  override readonly name = 'CannotForce';
  constructor(readonly why: string) {
    super(`the domain was not forced on: ${why}`);
  }
}

/**
 * This process already has a living system of that name. Two of them would take each other's messages.
 *
 * @example
 * ```ts
 * start({ name: 'eu' }, groups({ domain: 'shop', name: 'eu' }));
 * try {
 *   start({ name: 'eu' }, groups({ domain: 'shop', name: 'us' }));
 * } catch (error) {
 *   if (error instanceof SystemNameTaken) start({ name: 'us' }, groups({ domain: 'shop', name: 'us' }));
 * }
 * ```
 */
export class SystemNameTaken extends Error {
  override readonly name = 'SystemNameTaken';
  constructor(readonly system: string) {
    super(
      `this process already has a system named '${system}'; give each system a name of its own: start({ name }, groups(...))`,
    );
  }
}

/**
 * An option has a value that it cannot have, or no such option exists. The message names the option, its value and what it takes.
 *
 * @example
 * ```ts
 * try {
 *   start(groups({ domain: 'shop', limits: { queueLengthMax: Number(process.env['QUEUE']) } }));
 * } catch (error) {
 *   if (!(error instanceof InvalidOption)) throw error;
 *   console.error(error.message); // names the option, its value and what it takes
 *   process.exitCode = 2;
 * }
 * ```
 */
export class InvalidOption extends Error {
  override readonly name = 'InvalidOption';
}
