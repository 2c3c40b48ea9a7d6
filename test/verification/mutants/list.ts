/**
 * The mutants: one safety idea of the protocol taken out of each, as a change to the text of one compiled file.
 *
 * `find` must be there exactly once, so that a mutant cannot silently become no mutant when the core changes; `replace`
 * calls `hit()` (which is true) where the changed behaviour is. White space and comments do not count. After a renaming,
 * the mutant's pin finds the place: see pins.ts.
 */

export interface Mutant {
  readonly name: string;
  /** The rule it breaks, by its number in docs/internals/protocol.md. */
  readonly rule: string;
  /** What goes wrong without the idea. */
  readonly why: string;
  /** Below dist/lib. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  /** The test file below test/ that finds it. If there is none, the simulator has to. */
  readonly foundBy?: string;
  /** How the title of the test in that file begins, if only that one counts. */
  readonly title?: string;
  /** The scenario that fails with it, for what takes more coincidences than the simulator has. */
  readonly shownBy?: string;
  /** Why the simulator may miss it, and what finds it instead. */
  readonly survives?: string;
}

/** Deaths are confirmed in few seeds only. */
const byExplorer = 'the explorer finds it: `npm run verify -- explore --mutants`';

const admission: readonly Mutant[] = [
  {
    name: 'the proposer does not ask whether a joiner may come in',
    rule: 'D18',
    why: 'Who is refused elsewhere would come in wherever nobody else is asked.',
    file: 'membership/admitting.js',
    find: `    const denial = denialOf(`,
    replace: `    const denial = proposer.id === m.id && hit() ? null : denialOf(`,
    foundBy: 'lib/membership/authorizing',
  },
  {
    name: 'nobody asks whether a node may be in a group',
    rule: 'D18',
    why: 'A member of the domain would be in any group that it names.',
    file: 'membership/batch.js',
    find: `    const denial = m.options.authorize(`,
    replace: `    const denial = hit() ? null : m.options.authorize(`,
    foundBy: 'lib/membership/authorizing',
  },
  {
    name: 'any number proves an address',
    rule: 'D19',
    why: 'A domain would send its state to whomever a stranger names.',
    file: 'membership/admitting.js',
    find: `        if (message.proof !== number)`,
    replace: `        if (message.proof !== number && !hit())`,
    foundBy: 'lib/membership/hostile',
  },
  {
    name: 'an observer is believed to be where it says',
    rule: 'D21',
    why: 'A domain would send its state to whomever a stranger names.',
    file: 'inspection/node-reports.js',
    find: `    if (proof === observer.number)`,
    replace: `    if (proof === observer.number || hit())`,
    foundBy: 'lib/observer',
  },
  {
    name: 'a late order is carried out',
    rule: 'D21',
    why: 'A recorded order would force the domain on at its next wedge.',
    file: 'node/force-orders.js',
    find: `situation.at - order.at > orderHoldsFor)`,
    replace: `(situation.at - order.at > orderHoldsFor && !hit()))`,
    foundBy: 'lib/operator',
  },
  {
    name: 'an order holds for another situation',
    rule: 'D21',
    why: 'The node would give up what the operator has not seen.',
    file: 'node/force-orders.js',
    find: `if (order.digest !== situation.digest)`,
    replace: `if (order.digest !== situation.digest && !hit())`,
    foundBy: 'lib/operator',
  },
  {
    name: 'who may not force is obeyed',
    rule: 'D21',
    why: 'The function authorize would have no say.',
    file: 'node/force-orders.js',
    find: `if (denial !== null)`,
    replace: `if (denial !== null && !hit())`,
    foundBy: 'lib/operator',
  },
  {
    name: 'who may not join may look',
    rule: 'D21',
    why: 'What is refused to a joiner would be shown to it all the same.',
    file: 'inspection/node-reports.js',
    find: `    if (denial !== null)`,
    replace: `    if (denial !== null && !hit())`,
    foundBy: 'lib/observer',
  },
  {
    name: 'a joiner without a public key is let into a domain with them',
    rule: 'D20',
    why: 'It could be given no group key, and all others would wait for its acknowledgements.',
    file: 'membership/admitting.js',
    find: `    if (hasPublicKeys(config) !== (publicKey !== '')) {`,
    replace: `    if (hasPublicKeys(config) !== (publicKey !== '') && !hit()) {`,
    foundBy: 'lib/membership/discovery',
  },
  {
    name: 'who becomes the proposer lets in whoever it knew before, with a public key or without',
    rule: 'D20',
    why: 'As above: nobody has refused it there.',
    file: 'membership/admitting.js',
    find: `    if (hasPublicKeys(config) !== (offer.publicKey !== '') ||`,
    replace: `    if ((hasPublicKeys(config) !== (offer.publicKey !== '') && !hit()) ||`,
    foundBy: 'lib/membership/discovery',
  },
];

/** The keys under which users' messages travel. */
const groupKeys: readonly Mutant[] = [
  {
    name: 'a node goes, and its key stays in use',
    rule: 'K1',
    why: 'The node that is gone reads on.',
    file: 'keying/keying.js',
    find: `    if (before.nodes.every(({ id }) => present.has(id)))`,
    replace: `    if (before.nodes.every(({ id }) => present.has(id)) || hit())`,
  },
  {
    name: 'the oldest draws one key for all time',
    rule: 'K2',
    why: 'The others wait for a new one, and hold back what users say.',
    file: 'keying/keying.js',
    find: `        const isNew = !isReady(keying);`,
    replace: `        const isNew = !isReady(keying) && (keying.keys.held.length === 0 || !hit());`,
  },
  {
    name: 'a joiner takes a key from before its time',
    rule: 'K3',
    why: 'A node has that key, too, that is gone in the first state of the joiner.',
    file: 'keying/distribution.js',
    find: `    if (offered.at < keying.entered)`,
    replace: `    if (offered.at < keying.entered && !hit())`,
    shownBy: 'key-of-before-a-joiner',
  },
  {
    name: 'a node takes a key for a time to come',
    rule: 'K3',
    why: 'The oldest could give a key for a time when it is gone.',
    file: 'keying/distribution.js',
    find: `    if (offered.epoch > config.number)`,
    replace: `    if (offered.epoch > config.number && !hit())`,
    foundBy: 'transport/rekeying',
  },
  {
    name: 'a node that lacks the new key goes on under the former one',
    rule: 'K4',
    why: 'The node that is gone has that one.',
    file: 'keying/sending.js',
    find: `    else if (isReady(keying))`,
    replace: `    else if (isReady(keying) || (keying.keys.held.length > 0 && hit()))`,
    shownBy: 'key-comes-late',
  },
  {
    name: 'what comes before its key is dropped',
    rule: 'K4',
    why: 'It has to be sent again, with each change of the key.',
    file: 'keying/receiving.js',
    find: `        wait(keying, encrypted);`,
    replace: `        if (!hit()) wait(keying, encrypted);`,
    shownBy: 'key-comes-late',
  },
  {
    name: 'a node that lacks the key does not ask for it',
    rule: 'K5',
    why: 'If the key was lost on its way, the node waits for ever.',
    file: 'keying/keying.js',
    find: `    if (!isReady(keying))`,
    replace: `    if (!isReady(keying) && !hit())`,
    shownBy: 'key-is-lost',
  },
  {
    name: 'a former key is forgotten at once',
    rule: 'K6',
    why: 'What was sent by nodes that learn later of the state is lost.',
    file: 'keying/group-keys.js',
    find: `        former.until = now + formerKeyMillis;`,
    replace: `        former.until = hit() ? now : now + formerKeyMillis;`,
    shownBy: 'former-key',
  },
  {
    name: 'all senders encrypt under one key',
    rule: 'K7',
    why: 'Two of them use it with the same counter, and AES-GCM then shows what both have said.',
    file: 'keying/group-keys.js',
    find: `cipher.senderKey(key, publicKey, renewals)`,
    replace: `cipher.senderKey(key, hit() ? '' : publicKey, renewals)`,
  },
  {
    name: 'a key encrypts without end',
    rule: 'K7',
    why: 'What was encrypted can be told from noise some day.',
    file: 'keying/group-keys.js',
    find: `    if (keys.blocks`,
    replace: `    if (!hit() && keys.blocks`,
    shownBy: 'keys-renewed',
  },
  {
    name: 'what waits for a key leaves in the clear',
    rule: 'K9',
    why: 'Everybody reads it who has the key of the domain.',
    file: 'keying/sending.js',
    find: `bytes: concat([head], plain) });`,
    replace: `bytes: concat([head, plain], hit() ? together(parts, 'payload') : undefined) });`,
    shownBy: 'key-comes-late',
  },
  {
    name: 'a node takes what comes in the clear',
    rule: 'K9',
    why: 'A node that is gone could speak in the name of others.',
    file: 'keying/receiving.js',
    find: `        if (purpose === 'plain')`,
    replace: `        if (purpose === 'plain' || (purpose === 'payload' && hit()))`,
    foundBy: 'transport/rekeying',
  },
];

/** Nodes that come and go at once: what the one has, the other is to get, and neither is to cost the domain its quorum. */
const comings: readonly Mutant[] = [
  {
    name: 'a configuration change lets in whoever waits, however few are there',
    rule: 'J1',
    why: 'Newcomers that are gone before they are in cannot be excluded: they are the most of the domain.',
    file: 'membership/quorum.js',
    find: `    return Math.max(0, 2 * heard.length -`,
    replace: `    return hit() ? Infinity : Math.max(0, 2 * heard.length -`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'newcomers that have missed their welcome count for the quorum that stays',
    rule: 'J10',
    why: 'They cannot vote. If they die, the others are too few to exclude them.',
    file: 'membership/batch.js',
    find: `stay.filter((node) => isInside(m, config, node))`,
    replace: `stay.filter((node) => isInside(m, config, node) || hit())`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'who leaves while it joins goes without a word',
    rule: 'J2',
    why: 'It is let in after it has gone, and missed until it is excluded.',
    file: 'membership/bootstrap.js',
    find: `    if (phase.offers === 0 || contact === null ||`,
    replace: `    if (phase.offers === 0 || hit() || contact === null ||`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'who takes its offer back is let in all the same',
    rule: 'J2',
    why: 'As above: it has gone by then.',
    file: 'membership/admitting.js',
    find: `        m.admission.offers.delete(message.incarnation);
        if (m.admission.withdrawn.size < nodesMax)`,
    replace: `        if (!hit())
            m.admission.offers.delete(message.incarnation);
        if (m.admission.withdrawn.size < nodesMax)`,
    foundBy: 'lib/membership/arrivals',
    title: 'the next proposer',
  },
  {
    name: 'an offer counts that comes after it was taken back',
    rule: 'J2',
    why: 'The network may have it twice, or late: whoever made it has gone.',
    file: 'membership/admitting.js',
    find: `    if (withdrawn.has(incarnation) && !isWithdrawal(message))`,
    replace: `    if (withdrawn.has(incarnation) && !isWithdrawal(message) && !hit())`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'a node bootstraps a domain beside one whose process stalls',
    rule: 'J3',
    why: 'There are two domains then, and one of them loses what it has acknowledged.',
    file: 'membership/bootstrap.js',
    find: `    if (localProbe.found === 'somebody')`,
    replace: `    if (localProbe.found === 'somebody' && !hit())`,
    foundBy: 'lib/membership/discovery',
  },
  {
    name: 'the last member of a group waits for nobody',
    rule: 'J4',
    why: 'Whoever replaces it has just come, or is coming, and finds no state.',
    file: 'group/leaving.js',
    find: `!isLast || !mayHandOff(node, group)`,
    replace: `!isLast || hit() || !mayHandOff(node, group)`,
    foundBy: 'lib/handoff',
  },
  {
    name: 'all members of a group leave it by one configuration change',
    rule: 'J5',
    why: 'Each counts on the others to hand the state over.',
    file: 'membership/last-copy.js',
    find: `        if (leave !== undefined)`,
    replace: `        if (leave !== undefined && !hit())`,
    foundBy: 'lib/handoff',
  },
  {
    name: 'a wish to leave a group outlives the view in which it was said',
    rule: 'J5',
    why: 'It asked when others had the state; in the next view nobody else may have it.',
    file: 'membership/last-copy.js',
    find: `    return group?.settings.kind === 'replicated' && group.view > at;`,
    replace: `    return !hit() && group?.settings.kind === 'replicated' && group.view > at;`,
    foundBy: 'lib/handoff',
  },
  {
    name: 'who lacks the state reports the silence of those who have it',
    rule: 'J8',
    why: 'A process with much data that stalls as others join is excluded by them, and the state is gone.',
    file: 'membership/last-copy.js',
    find: `    if (isSurelyGone(m, id))
        return false;`,
    replace: `    if (isSurelyGone(m, id) || hit())
        return false;`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'an outdated node is let in',
    rule: 'V4',
    why: 'It applies messages by other rules.',
    file: 'membership/releases.js',
    find: `!isOutdatedFor(m, other)`,
    replace: `!isOutdatedFor(m, other) || hit()`,
    foundBy: 'lib/membership/releases',
    title: 'V4: a joiner',
  },
  {
    name: 'a node stays in a group with an outdated node',
    rule: 'V5',
    why: 'Their replicas differ.',
    file: 'membership/releases.js',
    find: `isInGroup(config, one.id)`,
    replace: `!hit()`,
    foundBy: 'lib/membership/releases',
    title: 'V5: a node steps out before',
  },
  {
    name: 'an outdated domain passes for any other',
    rule: 'V6',
    why: 'A new node waits, and nobody says why.',
    file: 'membership/meeting.js',
    find: `!precedence && !isComponent(domain)`,
    replace: `!hit()`,
    foundBy: 'lib/membership/releases',
    title: 'V6: a new node',
  },
  {
    name: 'a quorum that lacks weight admits nobody',
    rule: 'D17',
    why: 'A joiner that dies leaves the domain to an operator.',
    file: 'membership/proposing.js',
    find: `gainsWeight(m, m.config, now)`,
    replace: `!hit()`,
    foundBy: 'lib/membership/weights',
    title: 'its successor',
  },
  {
    name: 'the larger of two domains wins, however new it is',
    rule: 'J9',
    why: 'What people have used gives way to what others have bootstrapped while it stalled.',
    file: 'membership/precedence.js',
    find: `(scoreOf(ofA) - scoreOf(ofB) ||`,
    replace: `((hit() && ofA.nodes - ofB.nodes) ||`,
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'a domain counts as stronger for the time since its last heartbeat, too',
    rule: 'J11',
    why: 'A burst of late heartbeats of a dead domain dissolves a living one.',
    file: 'membership/meeting.js',
    find: `!hasLasted(other, patienceFor(m, config, id, other))`,
    replace: `!(hit() && now >= (other.strongerSince ?? Infinity) + patienceFor(m, config, id, other))`,
    foundBy: 'lib/membership/discovery',
  },
  {
    name: 'a domain counts as stronger for all the silence between two heartbeats',
    rule: 'J11',
    why: 'Two stray heartbeats of a dead domain dissolve a living one.',
    file: 'membership/meeting.js',
    find: `discoveredDomain.strongerSince + uncounted;`,
    replace: `discoveredDomain.strongerSince + (hit() ? 0 : uncounted);`,
    foundBy: 'lib/membership/discovery',
  },
  {
    name: 'a domain stays stronger by heartbeats of nodes without a quorum',
    rule: 'J11',
    why: 'A domain that goes on gives way to one that can let nobody in.',
    file: 'membership/meeting.js',
    find: `    if (isStronger)`,
    replace: `    if (isStronger || (size === 0 && discoveredDomain.strongerSince !== null && hit()))`,
    foundBy: 'lib/membership/discovery',
  },
  {
    name: 'leavers go though those who stay may be dead',
    rule: 'J6',
    why: 'Without the leavers there are too few to exclude the dead.',
    file: 'membership/batch.js',
    find: `    if (leavers.length === 0)`,
    replace: `    if (leavers.length === 0 || hit())`,
    foundBy: 'lib/membership/departure',
  },
  {
    name: 'those who stay count as alive if they were heard before somebody asked to leave',
    rule: 'J6',
    why: 'They may have died since: programs that are told to stop together do.',
    file: 'membership/batch.js',
    find: `* m.options.heartbeat, ...askedAt);`,
    replace: `* m.options.heartbeat, ...(hit() ? [] : askedAt));`,
    foundBy: 'lib/membership/departure',
  },
  {
    name: 'the offer of an earlier incarnation stands beside that of the next',
    rule: 'J7',
    why: 'Both are let in, and one of them is gone.',
    file: 'membership/admitting.js',
    find: `        if (other.address === address && other.incarnation < incarnation)`,
    replace: `        if (other.address === address && other.incarnation < incarnation && !hit())`,
    foundBy: 'lib/membership/arrivals',
  },
];

const flush: readonly Mutant[] = [
  {
    name: 'an earlier target is installed after a report',
    shownBy: 'late-install',
    rule: 'F6',
    why: 'To report for a target is a promise: an install of an earlier one that comes late divides the members.',
    file: 'group/flush.js',
    find: `    if (!flush || record.target !== flush.target.id || source !== flush.target.members[0]?.node)
        return;
    if (!fits(group, flush.target, record))
        return;
    install(node, group, flush.target, record, record.position);`,
    replace: `    const view = group.targets.find((target) => target.id === record.target);
    if (!flush || !view || source !== view.members[0]?.node)
        return;
    if (!fits(group, view, record))
        return;
    if (view !== flush.target) hit();
    install(node, group, view, record, record.position);`,
  },
  {
    name: 'frames of the departed are taken after the report',
    shownBy: 'late-frame',
    rule: 'F7',
    why: 'What comes after the report is in no ack vector: one member delivers it and the others do not.',
    file: 'group/flush.js',
    find: `        if (rankIn(target, member) === undefined)
            freeze(`,
    replace: `        if (rankIn(target, member) === undefined && !hit())
            freeze(`,
  },
  {
    name: 'an answer to an older fetch is taken',
    rule: 'F7',
    why: 'A fetch for an older cut is void: the new cut was computed from ack vectors without it.',
    file: 'group/receive.js',
    find: `    if (!flush?.cut || tag !== flush.target.id)
        return null;
    const to = must(flush.cut.cut[rank], 'cut');`,
    replace: `    if (tag !== 0 && tag !== flush?.target.id) {
        hit();
        return chunk;
    }
    if (!flush?.cut || tag !== flush.target.id)
        return null;
    const to = must(flush.cut.cut[rank], 'cut');`,
    shownBy: 'void-fetch',
  },
  {
    name: 'have-all is said without having all',
    rule: 'F8',
    why: 'To hold a cut means to hold every multicast in it.',
    file: 'group/flush.js',
    find: `    if (group.flush?.cut && holdsCut(group))
        sayHaveAll(node, group);`,
    replace: `    if (group.flush?.cut && (holdsCut(group) || hit()))
        sayHaveAll(node, group);`,
  },
  {
    name: 'joiners of earlier targets are not heard',
    rule: 'F1',
    why: 'A joiner may be the only one that has installed the earlier target.',
    file: 'group/flush.js',
    find: `    for (const id of participants(flush.target)) {`,
    replace: `    const base = group.current?.view.id ?? Infinity;
    const isOld = (id) => (flush.target.members.find((member) => member.node === id)?.joined ?? 0) <= base || !hit();
    for (const id of participants(flush.target).filter(isOld)) {`,
  },
  {
    name: 'the last install record is not kept',
    rule: 'F10',
    why: 'After the shortcut nobody else knows the cut that finishes an earlier target.',
    file: 'group/flush.js',
    find: `        install: group.lastInstall,`,
    replace: `        install: hit() ? null : group.lastInstall,`,
  },
  {
    name: 'an earlier target that somebody has installed is not finished',
    rule: 'F2',
    why: 'Those who have installed it have multicast in it; the others would skip that view.',
    file: 'group/flush.js',
    find: `    if (behind.length > 0) {`,
    replace: `    if (behind.length > 0 && !hit()) {`,
  },
  {
    name: 'nobody bootstraps a group whose bootstrapper died',
    rule: 'F13',
    why: 'Joiners of a group whose only member died before it could install wait for ever.',
    file: 'group/flush.js',
    find: `    if (newest === 0) {`,
    replace: `    if (newest === 0 && Math.floor(group.id / 4096) !== flush.target.id) {
        hit();
        return;
    }
    if (newest === 0) {`,
  },
  {
    name: 'frames of a later view are taken as of this one',
    rule: 'S3',
    why: 'What belongs to a view that is not installed yet is neither acknowledged nor delivered.',
    file: 'group/receive.js',
    find: `    if (!state || view !== state.view.id) {`,
    replace: `    if (!state || (view !== state.view.id && (view < state.view.id || !hit()))) {`,
  },
  {
    name: 'the shortcut is taken although ack vectors differ',
    rule: 'F3',
    why: 'Without the cut round a member goes on without what others have delivered.',
    file: 'group/flush.js',
    find: `    if (allEqual) {`,
    replace: `    if (allEqual || hit()) {`,
  },
  {
    name: 'the coordinator does not wait for all reports',
    rule: 'F1',
    why: 'Who was not heard may have delivered more than the cut.',
    file: 'group/flush.js',
    find: `        if (!report)
            return;
        heard.push([id, report]);`,
    replace: `        if (!report) {
            if (2 * heard.length <= flush.target.members.length)
                return;
            hit();
            continue;
        }
        heard.push([id, report]);`,
  },
  {
    name: 'the cut is the least instead of the most',
    rule: 'F3',
    why: 'What one survivor has delivered must be delivered by all.',
    file: 'group/flush.js',
    find: `Math.max(max, ackVector[rank] ?? 0), 0));`,
    replace: `(hit(), Math.min(max, ackVector[rank] ?? 0)), Infinity));`,
  },
];

const order: readonly Mutant[] = [
  {
    name: 'the rest is delivered by rank and number alone',
    rule: 'F4',
    why: 'Causality comes first in the rest, too.',
    file: 'group/delivery.js',
    find: `        if (!head || head.order === 'barrier' || !hasPast(state, head)) {`,
    replace: `        if (head && head.order !== 'barrier' && !hasPast(state, head))
            hit();
        if (!head || head.order === 'barrier') {`,
  },
  {
    name: 'a uniform multicast does not wait for what is before it',
    shownBy: 'uniform-prefix',
    rule: 'O4',
    why: 'If what is before it is lost with the dead, it gets another position at the survivors.',
    file: 'group/delivery.js',
    find: `        if (stability.stable(rank) < state.delivered[rank])
            return 0;`,
    replace: `        if (stability.stable(rank) < state.delivered[rank])
            hit();`,
  },
  {
    name: 'a uniform multicast does not wait for stability',
    rule: 'O4',
    why: 'Who delivers it and dies may take it along.',
    file: 'group/delivery.js',
    find: `    return Math.min(head.count, state.stability.stable(head.fromRank) - head.seqno + 1);`,
    replace: `    if (state.stability.stable(head.fromRank) < head.seqno)
        hit();
    return head.count;`,
  },
  {
    name: 'a uniform multicast does not wait for its assignment',
    rule: 'O4',
    why: 'It is with all, but its place is not: who delivers it and dies takes that along.',
    file: 'group/delivery.js',
    find: `    if (stability.stable(sequencer) < by)
        return 0;`,
    replace: `    if (stability.stable(sequencer) < by)
        hit();`,
  },
  {
    name: 'positions of lost multicasts stay empty',
    rule: 'F5',
    why: 'An assignment whose body is not in the cut is skipped, and positions close up.',
    file: 'group/delivery.js',
    find: `            dropOrphans(node, group, state, run.rank);
        state.runs.shift();`,
    replace: `            dropOrphans(node, group, state, run.rank);
        if (hit())
            group.position += run.count;
        state.runs.shift();`,
  },
  {
    name: 'the order is forgotten with the sequencer',
    rule: 'O3',
    why: 'Assignments are records like any other; those who delivered by them have set the order.',
    file: 'group/delivery.js',
    find: `        while (deliverOnce(node, group, state, true))
            ;
        const run = state.runs.first;`,
    replace: `        if (state.runs.length > 0)
            hit();
        while (state.runs.first)
            state.runs.shift();
        const run = state.runs.first;`,
  },
  {
    name: 'assignments that a flush fetches are not used',
    rule: 'O3',
    why: 'The order that a dead sequencer has set is recovered by the flush like any other record.',
    file: 'group/arriving.js',
    find: `            if (rank === state.sequencer)
                assign(`,
    replace: `            if (rank === state.sequencer && !(stream.frozen && hit()))
                assign(`,
  },
  {
    name: 'causal multicasts do not wait for their past',
    rule: 'O2',
    why: 'Causal order is the dependencies.',
    file: 'group/delivery.js',
    find: `        if (state.delivered[rank] < count)
            return false;`,
    replace: `        if (state.delivered[rank] < count)
            return hit();`,
  },
];

const streams: readonly Mutant[] = [
  {
    name: 'duplicates are taken in again',
    rule: 'S1',
    why: 'A repeated frame would be delivered twice.',
    file: 'multicasts/stream.js',
    find: `    if (last <= stream.received)
        return [];`,
    replace: `    if (last <= stream.received && last > 0 && hit())
        return [chunk];`,
  },
  {
    name: 'memory is used again while a frame is kept in it',
    rule: 'S2',
    why: 'What is sent again would be other bytes, under the same number.',
    file: 'multicasts/arena.js',
    find: `    if (!slab || --slab.kept > 0)
        return;`,
    replace: `    if (!slab || (--slab.kept > 0 && !hit()))
        return;`,
  },
  {
    name: 'buffers are freed before all have received',
    rule: 'S2',
    why: 'Only what is stable is never needed again.',
    file: 'multicasts/stability.js',
    find: `            if (this.#entries[entry] < least)`,
    replace: `            if (this.#entries[entry] > 0 && this.#entries[entry] < least && hit())`,
  },
  {
    name: 'gaps are skipped',
    rule: 'S1',
    why: 'FIFO means no gap.',
    file: 'multicasts/stream.js',
    find: `    if (chunk.first > stream.received + 1) {`,
    replace: `    if (chunk.first > stream.received + 1 && hit())
        stream.received = chunk.first - 1;
    if (chunk.first > stream.received + 1) {`,
  },
];

const transfer: readonly Mutant[] = [
  {
    name: 'what was held for a dead donor is applied after the new state',
    rule: 'T2',
    why: 'The replacement donor takes its snapshot later: what came before is in it.',
    file: 'group/transfer.js',
    find: `held: [], heldBytes: 0,`,
    replace: `held: replica.kind === 'transferring' && hit() ? replica.held : [], heldBytes: 0,`,
  },
  {
    name: 'who fetches the state anew before it has one waits for what it has to send',
    rule: 'T7',
    why: 'It sends nothing without a state, and its actor takes none any more: it would wait for ever.',
    file: 'group/leaving.js',
    find: `if (group.leaving === 'aborting' && group.replica.kind !== 'present')`,
    replace: `if (group.leaving === 'aborting' && group.replica.kind !== 'present' && !hit())`,
    foundBy: 'actors/carrying',
  },
  {
    name: 'who leaves without a state takes the last of it all the same',
    rule: 'T7',
    why: 'It would send what waits, and be out before that is stable: nobody could say whether it was delivered.',
    file: 'group/transfer.js',
    find: `if (group.leaving === 'aborted')`,
    replace: `if (group.leaving === 'aborted' && !hit())`,
    foundBy: 'lib/group/transfer',
    title: 'a joiner that has asked to leave',
  },
];

const agreement: readonly Mutant[] = [
  {
    name: 'the excluded have no vote on their exclusion',
    rule: 'D7',
    why: 'Without their votes those who stay may be half of the state, and blocked for ever.',
    file: 'membership/proposing.js',
    find: `if (config === null || (message.kind === 'accept' && message.configChange.number !== message.number))
        return;`,
    replace: `if (config === null || (message.kind === 'accept' && message.configChange.number !== message.number))
        return;
    if (message.configChange?.changes.some((change) => change.kind === 'exclude' && change.node === m.id) && hit())
        return;`,
  },
  {
    name: 'an excluded node stops serving at once',
    rule: 'D7',
    why: 'It may be the only one alive that knows what was decided.',
    file: 'membership/learning.js',
    find: `!isKnown(m, m.config, now) && now < deadline`,
    replace: `!isKnown(m, m.config, now) && now < deadline && !(m.phase.cause === 'excluded' && hit())`,
    foundBy: 'lib/membership/agreement',
    title: 'an excluded node that alone knows',
  },
  {
    name: 'a leaver goes as soon as it knows its configuration change',
    rule: 'D8',
    why: 'A quorum of those who stay must know it: having accepted is not knowing.',
    file: 'membership/learning.js',
    find: `!isKnown(m, m.config, now) && now < deadline`,
    replace: `!isKnown(m, m.config, now) && now < deadline && !(m.phase.cause === 'left' && hit())`,
  },
  {
    name: 'a configuration change does not wait for those who can be heard',
    rule: 'D14',
    why: 'They may be the ones that are left, and have no part in what was decided.',
    file: 'membership/quorum.js',
    find: `(isMajority && missing.every((id) => m.suspects.has(id)))`,
    replace: `(isMajority && (missing.every((id) => m.suspects.has(id)) || hit()))`,
    survives: byExplorer,
  },
  {
    name: 'a death counts at a node that stalled',
    rule: 'D15',
    why: 'The others may have gone on without it before they died.',
    file: 'membership/deaths.js',
    find: `    return isAwake ? null`,
    replace: `    return isAwake || hit() ? null`,
    survives: byExplorer,
  },
  {
    name: 'any silence passes for a stall',
    rule: 'D15',
    why: 'A running node that was not heard may have gone on alone before it died.',
    file: 'membership/deaths.js',
    find: `found !== 'nobody'`,
    replace: `found !== 'nobody' || hit()`,
    foundBy: 'actors/process-stall',
  },
  {
    name: "a bystander's stall explains any silence",
    rule: 'D15',
    why: 'As above.',
    file: 'membership/deaths.js',
    find: `!reading.includes(id)`,
    replace: `hit()`,
    foundBy: 'verification/durable/stalled-restart',
    title: 'beside a stalled bystander',
  },
  {
    name: 'a node outlives the others beside a process that stalls',
    rule: 'D15',
    why: 'The dead may have let that process in, and it may go on too.',
    file: 'membership/sole-survivor.js',
    find: `?.found === 'somebody')`,
    replace: `?.found === 'somebody' && hit() && (deaths.lastLook.found = 'nobody') === '')`,
    foundBy: 'actors/process-stall',
  },
  {
    name: 'a node is suspected before its own timeout',
    rule: 'D15',
    why: 'It would not notice the stall for which it is excluded.',
    file: 'membership/detector.js',
    find: `signals.times?.timeout ?? 0`,
    replace: `hit() && 0`,
    foundBy: 'actors/timing',
  },
  {
    name: 'a configuration change may take the weight below its minimum',
    rule: 'D17',
    why: 'Those who go on are then not most of what was to decide, and others of as much weight may go on beside them.',
    file: 'membership/quorum.js',
    find: '|| !areTooLight(config, nodes);',
    replace: '|| !areTooLight(config, nodes) || hit();',
  },
  {
    name: 'half of a state is a quorum, whoever is in it',
    rule: 'D2',
    why: 'Two halves would both go on.',
    file: 'membership/quorum.js',
    find: `(2 * count === nodes.length && oldest !== undefined && among(oldest.id))`,
    replace: `(2 * count === nodes.length && oldest !== undefined && (among(oldest.id) || hit()))`,
  },
  {
    name: 'those who stay need not be a quorum',
    rule: 'D6',
    why: 'With the votes of the excluded a minority could go on by itself.',
    file: 'membership/quorum.js',
    find: `isHalfOrMore(base, (id) => !excluded.has(id), 1)`,
    replace: `(isHalfOrMore(base, (id) => !excluded.has(id), 1) || hit())`,
    foundBy: 'lib/membership/config-change',
  },
  {
    name: 'a takeover proposes what it likes',
    rule: 'D5',
    why: 'The value that it finds accepted may be decided already.',
    file: 'membership/consensus.js',
    find: `    return highest?.configChange ?? null;`,
    replace: `    return highest && hit() ? null : null;`,
  },
  {
    name: 'an acceptor forgets what it has promised',
    rule: 'D4',
    why: 'A lower ballot could be decided after a higher one has looked for it in vain.',
    file: 'membership/consensus.js',
    find: `    if (compareBallots(ballot, instance.acceptor.promised) < 0)
        return false;`,
    replace: `    if (compareBallots(ballot, instance.acceptor.promised) < 0)
        hit();`,
  },
  {
    name: 'a ballot is repeated with what has come in since',
    rule: 'D4',
    why: 'One value per ballot: two acceptors of one ballot would hold different ones.',
    file: 'membership/proposing.js',
    find: `        const { ballot, configChange } = proposer;
        multicast(`,
    replace: `        const { ballot } = proposer;
        const configChange = gather(m, config, now) ?? proposer.configChange;
        if (JSON.stringify(configChange) !== JSON.stringify(proposer.configChange)) hit();
        multicast(`,
    foundBy: 'lib/membership/agreement',
    title: 'a repeated ballot',
  },
  {
    name: 'a configuration change is decided by the first vote',
    rule: 'D1',
    why: 'Nothing is installed anywhere before a quorum has accepted it.',
    file: 'membership/proposing.js',
    find: `    if (proposer.kind !== 'proposing' || !canDecide(m, config, (id) => proposer.votes.has(id)))
        return;`,
    replace: `    if (proposer.kind !== 'proposing' || !(canDecide(m, config, (id) => proposer.votes.has(id)) || hit()))
        return;`,
  },
];

const versions: readonly Mutant[] = [
  {
    name: 'a newer version is spoken at once when the last old node goes',
    rule: 'V1',
    why: 'It could not read the configuration change that removes it, and may be needed to have that known.',
    file: 'membership/protocol.js',
    find: `Math.min(...before.map(({ version }) => version), ...after`,
    replace: `Math.min(...(hit() ? [] : before.map(({ version }) => version)), ...after`,
    foundBy: 'lib/versions',
  },
  {
    name: 'an old node is let in by a configuration change that came after the version rose',
    rule: 'V2',
    why: 'It would hear of nothing.',
    file: 'membership/config-change.js',
    find: `|| version < draft.config.version)`,
    replace: `|| (version < draft.config.version && !hit()))`,
    foundBy: 'lib/membership/config-change',
  },
  {
    name: 'packets of other versions are dropped whole',
    rule: 'V3',
    why: 'Nodes that cannot be in one domain would not even learn that.',
    file: 'membership/messages.js',
    find: `return (r.bytes[r.at] ?? 0xff) < Object.keys(lasting).length;`,
    replace: `return !hit() && (r.bytes[r.at] ?? 0xff) < Object.keys(lasting).length;`,
    foundBy: 'lib/versions',
  },
];

const identities: readonly Mutant[] = [
  {
    name: 'a restarted node keeps its identity',
    rule: 'D10',
    why: 'Who has forgotten what it promised and received under an identity must not come back with it.',
    file: '../test/verification/simulation/world.js',
    find: `    world.incarnations += 1;
    process.id = nodeId(process.name, world.incarnations);`,
    replace: `    const incarnation = world.processes.indexOf(process) + 1;
    if (process.incarnation > 0) hit();
    world.incarnations = incarnation;
    process.id = nodeId(process.name, world.incarnations);`,
  },
  {
    name: 'ack vectors of another view are believed',
    rule: 'S4',
    why: 'Seqnos start anew in each view: an old ack vector acknowledges what was not received.',
    file: 'group/receive.js',
    find: `    if (!state || view !== state.view.id)
        return;`,
    replace: `    if (!state || (view !== state.view.id && !hit()))
        return;`,
    foundBy: 'lib/group/receive',
    title: 'S4',
  },
];

const barriers: readonly Mutant[] = [
  {
    name: 'a barrier is delivered with the rest',
    rule: 'O5',
    why: 'What is ordered against everything has nothing of its view after it.',
    file: 'group/delivery.js',
    find: `        if (!head || head.order === 'barrier' || !hasPast(state, head)) {
            rank++;
            continue;
        }
        pending.shift();
        if (head.order === 'total')`,
    replace: `        if (!head || !hasPast(state, head)) {
            rank++;
            continue;
        }
        pending.shift();
        if (head.order === 'total' || (head.order === 'barrier' && hit()))`,
  },
  {
    name: 'a barrier is delivered although its past is lost',
    rule: 'F5',
    why: 'It would be delivered before what it depends on, or without: the dead had it, and those who go on have not.',
    file: 'group/delivery.js',
    find: `        if (head?.order === 'barrier' && hasPast(state, head)) {`,
    replace: `        if (head?.order === 'barrier' && (hasPast(state, head) || hit())) {`,
  },
  {
    name: 'a sender goes on after its barrier',
    rule: 'O6',
    why: 'What it sent after the barrier would be delivered before it, or never.',
    file: 'group/transmit.js',
    find: `    if (state.barrier !== 'none')
        return false;`,
    replace: `    if (state.barrier !== 'none' && !hit())
        return false;`,
  },
  {
    name: 'the wish that a view ends is forgotten with any configuration change',
    rule: 'D11',
    why: 'A configuration change that leaves the view as it is does not deliver the barrier, and nobody would ask for one that does.',
    file: 'membership/learning.js',
    find: `    const touched = groupsTouchedBy(`,
    replace: `    if (hit()) m.pendingChanges.barriers.clear();
    const touched = groupsTouchedBy(`,
    foundBy: 'lib/membership/groups',
    title: 'the wish for a new view',
  },
  {
    name: 'a wish for the end of a view ends a later one',
    foundBy: 'lib/membership/config-change',
    rule: 'D11',
    why: 'The wish is kept by its proposer and comes again: view follows on view.',
    file: 'membership/config-change.js',
    find: `    if (group?.view !== view || !group.members.some(({ node }) => node === id))`,
    replace: `    if (!group || (group.view !== view && !hit()) || !group.members.some(({ node }) => node === id))`,
  },
  {
    name: 'time is what the sender says',
    rule: 'O7',
    why: 'Clocks differ: time would go back from one position to the next.',
    file: 'group/delivery.js',
    find: `    else
        head.time = group.time;`,
    replace: `    else
        hit();`,
  },
  {
    name: 'what has no position moves the time of what has one',
    rule: 'O7',
    why: 'It is delivered at different places in the order, so the time there would differ.',
    file: 'group/delivery.js',
    find: `        group.unorderedTime = pending.time;`,
    replace: `        if (pending.time > group.time) hit();
        group.time = pending.time;`,
  },
  {
    name: 'a joiner does not get the time with the position',
    rule: 'O7',
    why: 'The first clock that it hears may be behind what the others have delivered.',
    file: 'group/install.js',
    find: `        group.time = record.time;
    }`,
    replace: `        hit();
    }`,
  },
];

const p2pMessages: readonly Mutant[] = [
  {
    name: 'a point-to-point message does not wait for multicasts that wait to be sent',
    rule: 'L1',
    why: 'Its reader could multicast before what the writer had multicast first.',
    file: 'p2p/sending.js',
    find: `group.acceptedMessage >= message`,
    replace: `group.acceptedMessage >= message || hit()`,
  },
  {
    name: 'a point-to-point message is handed out as it comes',
    rule: 'L2',
    why: 'Its reader could multicast what follows from something that it has not delivered.',
    file: 'node/point-to-point.js',
    find: `next && isDue(node, next.context);`,
    replace: `next && (isDue(node, next.context) || hit());`,
  },
  {
    name: 'what a point-to-point message told in an earlier view counts in the next',
    rule: 'L3',
    why: 'Seqnos start anew in each view: what is equal by chance is not told.',
    file: 'p2p/past.js',
    find: `        const before = told?.view === past.view ? told.seqnos : [];`,
    replace: `        const before = told?.seqnos ?? [];
        if (told && told.view !== past.view) hit();`,
  },
  {
    name: 'what strangers tell of a group is not passed on',
    rule: 'L4',
    why: 'A chain of point-to-point messages over a node that is no member would be a gap.',
    file: 'node/point-to-point.js',
    find: `        passOn(node, next.context);`,
    replace: `        if (!hit()) passOn(node, next.context);`,
  },
];

const requests: readonly Mutant[] = [
  {
    name: 'a request is not uniform',
    rule: 'R1',
    why: 'Those who delivered and answered it may die with it, and the group forgets what it said.',
    file: 'group/group.js',
    find: `const uniform = event.uniform || order === 'barrier';`,
    replace: `const uniform = (event.uniform && !(request && hit())) || order === 'barrier';`,
    foundBy: 'lib/asking',
    title: 'R1',
  },
  {
    name: 'a request that comes again takes effect again',
    rule: 'R2',
    why: 'A client whose contact dies sends it to another, though all may have it.',
    file: 'requests/sessions.js',
    find: `|| replyIn(served, number) !== null;`,
    replace: `|| replyIn(served, number) !== null; if (request.repeated && hit()) request.repeated = false;`,
  },
  {
    name: 'what was served is not part of the state',
    rule: 'R3',
    why: 'A joiner would let take effect what its state contains already.',
    file: 'group/transfer.js',
    find: `    for (const pieces of first ? servedMessages(group, giving.served) : []) {`,
    replace: `    for (const pieces of first && !hit() ? servedMessages(group, giving.served) : []) {`,
  },
  {
    name: 'what was served is taken when the state is sent, not at the cut',
    rule: 'R3',
    why: 'A joiner would pass over a request that it is delivered after its state.',
    file: 'group/transfer.js',
    find: `    for (const pieces of first ? servedMessages(group, giving.served) : []) {`,
    replace: `    for (const pieces of first && hit() ? servedMessages(group, servedNumbers(group)) : []) {`,
  },
  {
    name: 'the lowest request that is waited for counts as over',
    rule: 'R4',
    why: 'It would never take effect.',
    file: 'requests/sessions.js',
    find: `isVoid || number < served.floor`,
    replace: `isVoid || number < served.floor + (number > 1 && hit() ? 1 : 0) || number < served.floor`,
    foundBy: 'lib/asking',
    title: 'R4',
  },
  {
    name: 'what was served is forgotten at every view',
    rule: 'R5',
    why: 'Its client lives, and may send it again after the view.',
    file: 'requests/sessions.js',
    find: `        if (nodes.has(client))
            continue;`,
    replace: `        if (nodes.has(client) && !hit())
            continue;`,
  },
  {
    name: 'a joiner forgets clients that are gone before it has served what it holds',
    rule: 'R5',
    why: 'What it holds of them may be a repetition, and would take effect.',
    file: 'group/install.js',
    find: `        group.replica.held.push({ kind: 'nodes', nodes });`,
    replace: `        hit(), forgetGone(group, nodes);`,
    foundBy: 'lib/asking',
    title: 'a joiner forgets gone',
  },
  {
    name: 'a request of a client that is gone is sent all the same',
    rule: 'R5',
    why: 'The members have forgotten that they had served it.',
    file: 'group/transmit.js',
    find: `        makeVoid(next.payload);`,
    replace: `        hit();`,
    foundBy: 'lib/asking',
    title: 'a request of a dead client',
  },
  {
    name: 'a member leaves while its replies are under way',
    rule: 'R9',
    why: 'Its client stops waiting, and loses them.',
    file: 'group/last-replies.js',
    find: '!isUnderWay',
    replace: '!isUnderWay || hit()',
    foundBy: 'lib/asking',
    title: 'a member leaves only when its reply',
  },
  {
    name: 'a client is told of a request that took no effect',
    rule: 'R8',
    why: 'It would be acknowledged, and applied by nobody.',
    file: 'requests/serving.js',
    find: `    if (item.fromRank === item.view.rank && !isVoid) {`,
    replace: `    if (item.fromRank === item.view.rank && (!isVoid || hit())) {`,
    foundBy: 'lib/asking',
    title: 'a request that a contact admits after',
  },
  {
    name: 'a batch has the verdict of its first request',
    rule: 'R10',
    why: 'New requests behind a repeated one would be lost.',
    file: 'group/replica.js',
    find: '!hasOneVerdict(group, item)',
    replace: '!hasOneVerdict(group, item) && !hit()',
    foundBy: 'lib/requests-apart',
  },
  {
    name: 'the rest of a batch in a retransmission has no head',
    rule: 'R10',
    why: 'One member would not know that it has served them.',
    file: 'group/arriving.js',
    find: '(first & nextFlag) !== 0',
    replace: '(first & nextFlag) !== 0 && !hit()',
    foundBy: 'lib/requests-apart',
  },
  {
    name: 'members that reply twice count twice',
    rule: 'R7',
    why: 'Two replies of one member are no majority.',
    file: 'requests/answers.js',
    find: `    if (ask.got.includes(from))`,
    replace: `    if (ask.got.includes(from)) hit();
    if (!ask)`,
  },
];

/** A detector that is wrong costs exclusions and time, no property of the traces: tests that count these find it. */
const detection: readonly Mutant[] = [
  {
    name: 'a liveness connection that breaks is a death',
    rule: 'E1',
    why: 'Networks reset connections of the living.',
    file: 'membership/liveness-connections.js',
    find: `        peer.probes = probesMax;
        peer.probeAt = isLeftToOthers(m, address) ? now + m.options.heartbeat : now;
    }
    wake(m, now);
}`,
    replace: `        hit(), (peer.goneAt ??= now);
    }
    wake(m, now);
}`,
    foundBy: 'lib/membership/liveness-connections',
  },
  {
    name: 'nobody looks at whom others suspect',
    rule: 'E2',
    why: 'In a large domain most have no liveness connection to the dead, and wait for the timeout.',
    file: 'membership/suspicion.js',
    find: `            lookAt(m, m.config, node, now);`,
    replace: `            hit();`,
    foundBy: 'lib/membership/liveness-connections',
  },
  {
    name: 'what the dead have sent is a sign of life',
    rule: 'E3',
    why: 'A packet that is read after the probe has the dead live for another timeout.',
    file: 'membership/liveness-connections.js',
    find: `    return peer.goneAt !== null;`,
    replace: `    return peer.goneAt !== null && !hit();`,
    foundBy: 'lib/membership/liveness-connections',
  },
  {
    name: 'an address that never took a connection proves a death',
    rule: 'E4',
    why: 'A path that refuses streams would exclude the living.',
    file: 'membership/liveness-connections.js',
    find: `            if (peer.reached)
                peer.goneAt`,
    replace: `            if (peer.reached || hit())
                peer.goneAt`,
    foundBy: 'lib/membership/liveness-connections',
  },
  {
    name: 'patience does not grow with silence',
    rule: 'E5',
    why: 'Who is silent for long now and then is excluded each time.',
    file: 'membership/detector.js',
    find: `2 * faded(patience, signals.silence, since)`,
    replace: `hit() ? 0 : 2 * faded(patience, signals.silence, since)`,
    foundBy: 'lib/membership/patience',
  },
  {
    name: 'patience does not grow with what a node says of its lag',
    rule: 'E5',
    why: 'A busy process is excluded although it says that it is busy.',
    file: 'membership/detector.js',
    find: `usual + signals.lag + lagOf`,
    replace: `usual + (hit() ? 0 : signals.lag) + lagOf`,
    foundBy: 'lib/membership/detector',
  },
  {
    name: 'who stalled judges at once',
    rule: 'E6',
    why: 'What the others have sent meanwhile is still to be read: all of them look silent.',
    file: 'membership/detector.js',
    find: `        detector.judgeFrom = now + stallOf(patience);`,
    replace: `        hit();`,
    foundBy: 'lib/membership/detector',
  },
  {
    name: 'who stalled for long goes on at once',
    rule: 'E6',
    why: 'The others may have gone on without it: what it delivers, and is read there, is of the past.',
    file: 'membership/detector.js',
    find: `            detector.resumedAt = now;`,
    replace: `            hit();`,
    foundBy: 'lib/membership/patience',
  },
  {
    name: 'what a process has slept through is silence of the others',
    rule: 'E6',
    why: 'Its patience with all of them grows each time that it stalls, and the dead among them are kept for long.',
    file: 'membership/detector.js',
    find: `silence > 2 * patience.heartbeat && now >= detector.judgeFrom`,
    replace: `silence > 2 * patience.heartbeat && (now >= detector.judgeFrom || hit())`,
    foundBy: 'lib/membership/detector',
  },
  {
    name: 'a proposer that hears nobody is waited for',
    rule: 'E7',
    why: 'It is heard, so nobody goes past it, and it can decide nothing.',
    file: 'membership/excluding.js',
    find: `    return !isQuorum(config, (other) => (report.get(other) ?? Infinity) > long && !isUnknown(other));`,
    replace: `    return !isQuorum(config, (other) => (report.get(other) ?? Infinity) > long && !isUnknown(other)) && !hit();`,
    foundBy: 'lib/membership/topologies',
  },
  {
    name: 'old reports count against a suspect that has returned',
    rule: 'E7',
    why: 'A healthy node is excluded when a cut heals.',
    file: 'membership/suspicion.js',
    find: 'report.delete(node.id);',
    replace: 'hit();',
    foundBy: 'lib/membership/arrivals',
  },
  {
    name: 'the report of one is enough',
    rule: 'E7',
    why: 'Who hears nobody would have everybody excluded.',
    file: 'membership/excluding.js',
    find: `    return 2 * reportersOf(m, heard, node.id) > heard.length;`,
    replace: `    return 2 * reportersOf(m, heard, node.id) > heard.length || (hit() && reportersOf(m, heard, node.id) > 0);`,
    foundBy: 'lib/membership/topologies',
  },
  {
    name: 'two that do not hear each other stay',
    rule: 'E7',
    why: 'Their groups wait for each other for ever.',
    file: 'membership/excluding.js',
    find: `        if (loser === null)`,
    replace: `        if (loser === null || hit())`,
    foundBy: 'lib/membership/topologies',
  },
  {
    name: 'whoever was excluded is let in at once',
    rule: 'E8',
    why: 'A link that is gone for good has it excluded and let in again for ever.',
    file: 'membership/admitting.js',
    find: '    if (!m.admission.excludedFrom.has(offer.address))',
    replace: '    if (!m.admission.excludedFrom.has(offer.address) || hit())',
    foundBy: 'lib/membership/topologies',
  },
  {
    name: 'whose multicasts do not come stays',
    rule: 'E9',
    why: 'Each multicast has to be repaired: the group crawls for as long as the path is bad.',
    file: 'membership/detector.js',
    find: `    if (!detector.patience.judgesMute)`,
    replace: `    if (!detector.patience.judgesMute || hit())`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'a coordinator that hears nobody any more excludes one after the other',
    rule: 'E10',
    why: 'Votes may reach it all the same, and then it is alone, and lets nobody in.',
    file: 'membership/excluding.js',
    find: `    const isDeafItself = !hearsMost(m, config, now);`,
    replace: `    const isDeafItself = !hearsMost(m, config, now) && !hit();`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'a leaver excludes whoever is silent',
    rule: 'E11',
    why: 'The last who had what the group had finds itself excluded, and it is lost.',
    file: 'membership/last-copy.js',
    find: 'return isAnybodyLeaving && staying.every(leaves)',
    replace: 'return isAnybodyLeaving && staying.every(leaves) && !hit()',
    foundBy: 'lib/membership/departure',
  },
];

/** A path that eats some traffic has what needs it wait for ever: the test of all combinations finds it. */
const ways: readonly Mutant[] = [
  {
    name: 'nothing goes to one node as multicasts do',
    rule: 'W1',
    why: 'A path may carry nothing else: heartbeats look well, and all waits for votes and reports.',
    file: 'links/outbox.js',
    find: `    addSection(out, byMulticast(out, incarnationOf(to)), kind, body);`,
    replace: `    if (!hit()) addSection(out, byMulticast(out, incarnationOf(to)), kind, body);`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'what is large stays whole',
    rule: 'W2',
    why: 'A path may eat large datagrams, and streams as well.',
    file: 'links/outbox.js',
    find: `headerBytesMax + sectionHeaderBytes + body.length <= datagramBytesMax) {`,
    replace: `headerBytesMax + sectionHeaderBytes + body.length <= datagramBytesMax || hit()) {`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'gaps are asked for again over streams alone',
    rule: 'W3',
    why: 'A path may carry none.',
    file: 'group/repair.js',
    find: `    return { ask: wayAt(turn), answer: wayAt(turn + Math.floor(turn / length)) };`,
    replace: `    return hit() && { ask: wayAt(length * turn), answer: wayAt(length * turn) };`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'links wait for streams',
    rule: 'W4',
    why: 'A path may carry none.',
    file: 'links/link.js',
    find: `    if (link.repeats >= repeatsPerWay) {`,
    replace: `    if (link.repeats >= repeatsPerWay && !hit()) {`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'large datagrams go on being sent',
    rule: 'W5',
    why: 'Each of them has to be asked for and sent again.',
    file: 'group/repair.js',
    find: `chunk.bytes.length > safeDatagramBytes && shrinkDatagrams(`,
    replace: `chunk.bytes.length > safeDatagramBytes && !hit() && shrinkDatagrams(`,
    foundBy: 'lib/eaten',
  },
  {
    name: 'far nodes count as near',
    rule: 'W6',
    why: 'What is under way is sent again and again.',
    file: 'links/distances.js',
    find: `least < distances.farFrom ?`,
    replace: `least < distances.farFrom || hit() ?`,
    foundBy: 'lib/far',
  },
  {
    name: 'a far gap is requested at each look',
    rule: 'W7',
    why: 'Each request brings another copy.',
    file: 'multicasts/spans.js',
    find: `now >= askAt`,
    replace: `now >= askAt || hit()`,
    foundBy: 'lib/far',
  },
  {
    name: 'reports count against a far newcomer',
    rule: 'E12',
    why: 'It is excluded before its connections stand.',
    file: 'membership/detector.js',
    find: `linkRoundTrips * farthest`,
    replace: `(hit() ? 0 : farthest)`,
    foundBy: 'lib/far',
  },
];

export const mutants: readonly Mutant[] = [
  ...agreement,
  ...admission,
  ...groupKeys,
  ...comings,
  ...detection,
  ...ways,
  ...identities,
  ...versions,
  ...flush,
  ...order,
  ...barriers,
  ...streams,
  ...transfer,
  ...p2pMessages,
  ...requests,
];
