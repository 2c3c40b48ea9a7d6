/** A node's members by group, and what it remembers of members that have failed. */
import { groupsLeftMax } from '../../../../lib/limits.js';
import { setRecent } from '../../../../lib/lists.js';
import { Role } from './role.js';
import { RelayPauses } from './relay-pauses.js';

/**
 * A node has at most one member in each group. If a program spawns the next while that one still leaves, the new one
 * waits as its *successor*.
 */
export class MemberTable<Member extends { readonly group: string }> {
  readonly incidents = new Incidents();
  readonly role = new Role();
  readonly relayPauses = new RelayPauses();
  readonly #current = new Map<string, Member>();
  readonly #successors = new Map<string, Member>();
  #remembered: Map<string, Member> | undefined;

  get size(): number {
    return this.#current.size;
  }

  /** The members that wait for their predecessors to end, by group. */
  get successors(): ReadonlyMap<string, Member> {
    return this.#successors;
  }

  get(group: string): Member | undefined {
    return this.#current.get(group);
  }

  has(group: string): boolean {
    return this.#current.has(group);
  }

  keys(): MapIterator<string> {
    return this.#current.keys();
  }

  values(): MapIterator<Member> {
    return this.#current.values();
  }

  [Symbol.iterator](): MapIterator<[string, Member]> {
    return this.#current.entries();
  }

  /** Registers a member as it joins its group, and clears the group's fault and refusal. */
  enter(member: Member): void {
    this.#current.set(member.group, member);
    this.#remembered?.set(member.group, member);
    this.incidents.clear(member.group);
  }

  /** Lets a new member wait until the present one of its group has gone. */
  addSuccessor(member: Member): void {
    this.#successors.set(member.group, member);
  }

  /** Forgets a member that has ended, if it was still waiting as a successor. */
  removeSuccessor(member: Member): void {
    if (this.#successors.get(member.group) === member) this.#successors.delete(member.group);
  }

  /** Removes the member of a group. */
  remove(group: string): void {
    this.#current.delete(group);
  }

  /** Removes the successor in a group, and returns it. The caller lets it join. */
  takeSuccessor(group: string): Member | undefined {
    const successor = this.#successors.get(group);
    this.#successors.delete(group);
    return successor;
  }

  /**
   * From now on the table remembers the latest member of each group, also after its end. A graceful leave needs them to
   * report which states were lost.
   */
  beginRemembering(): void {
    this.#remembered = new Map(this.#current);
  }

  /** Leaves a deleted group out of what the table remembers. */
  forget(group: string): void {
    this.#remembered?.delete(group);
  }

  /** Ends {@link beginRemembering}, and returns the members. */
  takeRemembered(): Member[] {
    const members = [...(this.#remembered?.values() ?? [])];
    this.#remembered = undefined;
    return members;
  }
}

/** What has gone wrong with a node's members, by group. Probes, metrics and the test kit report it. */
export class Incidents {
  /**
   * The states that were discarded because the domain went on with another history. Users find them in
   * `Domain.setAside`, and may remove them.
   */
  readonly setAside = new Map<string, unknown>();
  readonly #faults = new Map<string, string>();
  readonly #refusals = new Map<string, string>();
  readonly #skipped = new Map<string, string>();

  /** Why members have stopped by themselves. */
  get faults(): ReadonlyMap<string, string> {
    return this.#faults;
  }

  /** Why groups have refused this node's spawns. */
  get refusals(): ReadonlyMap<string, string> {
    return this.#refusals;
  }

  /** The last error at which a member without an `onCrash` has left out a message. */
  get skipped(): ReadonlyMap<string, string> {
    return this.#skipped;
  }

  /** Records why the member of a group has stopped by itself. Only the most recent groups are kept. */
  noteFault(group: string, why: string): void {
    setRecent(this.#faults, group, why, groupsLeftMax);
  }

  /** Records why a group has refused this node's spawn. */
  noteRefusal(group: string, why: string): void {
    setRecent(this.#refusals, group, why, groupsLeftMax);
  }

  /** Records the error at which a member has skipped a message. */
  noteSkipped(group: string, why: string): void {
    setRecent(this.#skipped, group, why, groupsLeftMax);
  }

  /** Forgets the fault of a group, if it is this one. */
  withdrawFault(group: string, why: string): void {
    if (this.#faults.get(group) === why) this.#faults.delete(group);
  }

  /** Forgets the skipped message of a group. Called when the program spawns the group anew. */
  clearSkipped(group: string): void {
    this.#skipped.delete(group);
  }

  /** Forgets the fault and the refusal of a group. Called when a member joins the group. */
  clear(group: string): void {
    this.#faults.delete(group);
    this.#refusals.delete(group);
  }
}
