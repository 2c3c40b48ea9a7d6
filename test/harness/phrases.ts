/**
 * Phrases of the library whose absence a test demands. A pattern of the test's own would pass for ever once the library
 * had reworded its line. So each phrase stands here with the files that write it, and `phrases.test.ts` looks for it there.
 */

/** By phrase: source files that have it in a string. */
export const writers = {
  ': bring back a node': ['actors/sharding/node/status.ts'],
  'a bug': ['actors/node/restart.ts', 'actors/objects/model/assert.ts'],
  'ahead of this node': ['lib/group/clock.ts'],
  'and is built again': ['actors/objects/indexes/build.ts'],
  'are held, since this domain is a copy': ['actors/member/composing/hold.ts'],
  'begins anew': ['actors/sharding/serving/tenure.ts'],
  'cannot be decoded': ['actors/member/items.ts', 'actors/messages/admission.ts', 'actors/messages/replies.ts'],
  'cannot be sent': ['actors/member/transfer.ts', 'actors/member/merging/carried.ts'],
  'cannot be understood': ['actors/member/items.ts'],
  'cannot be used': ['actors/member/durable/old-logs.ts'],
  'cannot compare': ['actors/member/comparing/rounds.ts'],
  'cannot give it': ['actors/member/restore.ts'],
  'clock has jumped': ['actors/host/clock.ts'],
  'copied for': ['actors/member/transfer.ts'],
  damaged: ['actors/disk/failures.ts', 'actors/member/durable/old-logs.ts'],
  'dead letter': ['actors/messages/remote.ts'],
  differ: [
    'actors/member/comparing/digests.ts',
    'actors/member/comparing/diverged.ts',
    'actors/member/comparing/omissions.ts',
    'actors/member/comparing/rounds.ts',
  ],
  'differ at': ['actors/member/comparing/digests.ts'],
  differs: ['actors/member/comparing/diverged.ts', 'actors/member/durable/recovering.ts'],
  'differs from the others': ['actors/member/comparing/diverged.ts'],
  'failed list': ['actors/objects/serving/delivery.ts', 'actors/objects/journal/ending.ts'],
  'fetches the whole state': ['actors/member/durable/recovering.ts'],
  'for good': ['actors/objects/serving/delivery.ts'],
  forceOn: ['lib/membership/force-advice.ts', 'lib/membership/restart/presence.ts'],
  'founded anew': ['lib/membership/meeting.ts', 'lib/membership/restart/recovery-round.ts'],
  'from its disk': ['actors/member/durable/recovering.ts'],
  'give-up': ['actors/sharding/node/status.ts', 'actors/types/errors/requests.ts'],
  'gives up its log': ['actors/member/durable/failing.ts'],
  'goes on from position': ['lib/durable/cursor.ts'],
  'group delete': ['actors/host/shards/unspawned.ts'],
  'has duplicates': ['actors/objects/indexes/unique-audit.ts'],
  'have not come': ['actors/sharding/fetching/transfers.ts'],
  'in doubt': ['actors/objects/transactions/report.ts'],
  'is left out': ['actors/member/supervision.ts'],
  'is not merged': ['actors/member/merging/carried.ts'],
  'is slow': ['actors/sharding/node/slow-keys.ts', 'actors/member/durable/stalls.ts'],
  'it stops': ['actors/member/comparing/omissions.ts'],
  'last copy': ['actors/node/last-copies.ts'],
  'leads to another state': ['actors/member/durable/recovering.ts'],
  'leaves out': [
    'actors/member/bootstrap.ts',
    'actors/member/composing/failed.ts',
    'actors/member/durable/recovering.ts',
  ],
  'merge failed': ['actors/member/merging/merge.ts'],
  'nact-groups force': ['lib/membership/restart/presence.ts'],
  'needs version': ['actors/host/callbacks/versioning.ts'],
  'no process spawns': ['actors/host/shards/unspawned.ts'],
  'no replica': ['actors/sharding/node/status.ts', 'actors/types/errors/requests.ts'],
  'not let into': ['actors/host/callbacks/authorizing.ts', 'actors/node/effects.ts'],
  'onView threw': ['actors/member/supervision.ts'],
  operator: ['lib/membership/forcing.ts', 'lib/node/forcing.ts'],
  'remembers too many calls': ['actors/objects/coordinator/quota.ts', 'actors/objects/serving/receipt-budget.ts'],
  'replay differs': ['actors/member/durable/recovering.ts'],
  'returned nothing': ['actors/member/returned.ts'],
  'runs version': ['actors/member/items.ts'],
  'starts anew': ['actors/node/restart.ts'],
  'starts from the initial state': ['actors/member/items.ts'],
  'stays to hand over': ['actors/node/last-copies.ts'],
  'stays until the calls': ['actors/node/last-copies.ts'],
  'stops, because': ['actors/member/durable/failing.ts', 'actors/node/folder.ts'],
  storedAs: ['actors/host/shards/unspawned.ts'],
  suspected: ['lib/node/outputs.ts'],
  'that group is lost': ['actors/member/composing/obstacles.ts'],
  'this code lacks': ['actors/objects/serving/stranded.ts'],
  threw: ['actors/member/supervision.ts', 'actors/member/items.ts'],
  'the sends of': ['actors/member/composing/transmitting.ts'],
  'wait for all members': ['actors/api/members.ts'],
} as const satisfies Record<string, readonly string[]>;

/** Matches a text that has any of these phrases. */
export function phrases(...some: readonly (keyof typeof writers)[]): RegExp {
  return new RegExp(some.join('|'));
}

/** True for a warning that is right on a machine that is busy with other tests. A test in real time must allow it. */
export function isOfBusyMachine(line: string): boolean {
  return /(^| )warn ((the disk of \S+|shard \d+ of \S+) is slow: |.* a slow member: the process of )/.test(line);
}
