/** Which method has found which fault of the product. The hunt spends its time where faults were found lately. */

/** Each row has the method, the release that mends the fault, the commit that tells of it, and the fault. */
const findings = [
  ['transactions', '0.6.0', '9e8f2350', 'calls timed out after a partition, since a link stalled at each reordering'],
  ['durable', '0.6.0', 'd8e06520', 'old packets after a cut made deaths count, and the views forked'],
  ['long', '0.6.0', '4a8630f2', 'chance decided which end of a broken link was excluded'],
  ['cuts', '0.6.0', '8a2fd990', 'a message overtook a multicast when its side ended'],
  ['programs', '0.6.0', 'f12023be', 'an excluded node sent its kept dispatches too early'],
  ['cuts', '0.6.0', 'b8a5486b', 'a joiner advised a call of forceOn that it then refused'],
  ['cuts', '0.6.0', '8a2b0666', 'a side applied a request twice after its client had joined it'],
  ['durable', '0.6.0', '9a05ecb0', "the test kit's pause outlived a node that left"],
  ['programs', '0.6.0', '19a087a4', 'the test kit saw convergence in the middle of a view change'],
  ['programs', '0.6.0', '4f7e4789', 'a newcomer waited for a crashed holder that only a leaver had known'],
  ['transactions', '0.6.0', '372c05ab', "a method's read failed after a stall of its process"],
  ['history', '0.6.0', '89fd42b1', 'a broken link to a node without a vote stopped a bare majority'],
  ['deploys', '0.6.0', 'd7fd8207', 'a restart between two switches let old code meet new code'],
  ['deploys', '0.6.0', 'd7fd8207', 'a process without upgrade took an old row for a new one'],
  ['objects', '0.5.0', '063cfbe8', 'a watcher lacked the effect of an awaited inner call'],
  ['methods', '0.5.0', '0b213a9f', 'methods with inner calls went wrong after a crash'],
  ['transactions', '0.5.0', '955e4c3b', 'a leaving process failed its open queries'],
  ['shards', '0.5.0', '7fa0af41', 'a leaver dropped the last copy of a shard'],
  ['fuzz', '0.5.0', '2c41c953', "a reader took a message that named a group's turn twice"],
  ['shards', '0.4.0', '5fbb3178', 'a leased read overtook an open call'],
  ['composing', '0.4.0', 'c3f0875f', 'a poll that a joiner had missed held all sends back'],
  ['composing', '0.4.0', 'cbe8caca', 'a full outbox dropped confirmed messages'],
  ['sim', '0.4.0', '2ee54f53', 'a reply overtook a multicast'],
  ['history', '0.4.0', '196100d2', 'a node that woke in a minority confirmed writes'],
  ['durable', '0.4.0', 'e7ff3d77', "a member's multicast overtook those of the view that it awaited"],
  ['programs', '0.4.0', '2bb94f11', 'a stopping voter lost a confirmed write'],
  ['explore', '0.3.0', '5e968065', 'three faults lost a write or a seat'],
  ['sim', '0.1.0', '10def142', 'a leaver waited for ever for a member that had crashed'],
  ['chaos', '0.1.0', 'abdae2b6', 'a node closed its transport at its second change of address'],
].map(([method, release, commit, fault]) => ({ method, release, commit, fault }));

/** The newest first, as the rows are. */
const releases = [...new Set(findings.map(({ release }) => release))];

/** Each method weighs 1. A fault of the table's newest release adds 4, and one of each earlier release half as much. */
export function weightOf(name) {
  const own = findings.filter(({ method }) => method === name);
  return own.reduce((sum, { release }) => sum + 4 / 2 ** releases.indexOf(release), 1);
}
