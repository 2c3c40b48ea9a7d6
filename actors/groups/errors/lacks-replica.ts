/** The reason in a `NotAMember` for what a script cannot do. */
const lack = 'a script holds no replica';

/** The reason, with the remedy. `instead` is what a script can do. */
export function lacksReplica(instead: string): string {
  return `${lack}: ${instead}, or run this code without script: true`;
}

/** True for a result of {@link lacksReplica}. */
export function isLackOfReplica(why: string): boolean {
  return why.startsWith(lack);
}
