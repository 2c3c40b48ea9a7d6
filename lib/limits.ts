/**
 * Every bound on what others can make grow, and every retransmission time of the core, each with its reason. The data
 * plane comes first, then the control plane, sockets and connections, and applications. Times are in milliseconds. What
 * a user may set is in `NodeOptions` and `GroupsOptions`.
 *
 * Whatever would exceed a limit is dropped and counted, waits, comes again, or is refused with a reason. docs/reference/limits.md
 * lists the limits for readers.
 */

// Data plane
// ------------------------------------------------------------------------------------------------------------------

/**
 * A receiver acknowledges when nothing has come for this long: long enough to share a packet, and short against a round
 * of a flush.
 */
export const ackDelay = 4;
/** A receiver acknowledges after this long even if more keeps coming. */
export const ackDelayMax = 20;
/** A frame that follows the delivery of its sender's last within this time continues a chain (`group/urgency.ts`). */
export const chainGapMax = 0.25;
/** A node has chains in at most this many groups at a time, since each of its frames may have to tell of all of them. */
export const chainsMax = 8;
/** A receiver acknowledges the frames of a chain to all within this time. The others deliver them so much later. */
export const chainAckDelay = 2;
/** After a member has asked for ack vectors, the members of a durable group tell all of each sync for this long. */
export const ackVectorsAskedFor = 100;
/** A receiver acknowledges at once after this share of a sender's window, so that the window never empties. */
export const ackShare = 1 / 2;
/**
 * The same share for a window that is no larger than the least one. For a larger window, the receiver acknowledges
 * after this share of the least window or after {@link ackShare} of the window itself, whichever is more.
 */
export const ackLeastShare = 3 / 4;
/** From this size on a sender delivers its own multicast from the payload, so the packet's memory can be used again. */
export const largeMulticastBytes = 4096;
/**
 * A node from which nothing has come for this long has no part in what is under way. When it sends again, it begins
 * with the least window.
 */
export const senderForgottenAfter = 100;
/** A member waits this long before it requests missing frames: on a LAN, reordered frames arrive within this time. */
export const nakDelay = 2;
/** The longest time between two requests for the same gap. */
export const nakDelayMax = 200;
/**
 * Over a lossless transport, a member waits this long for a frame that only others have got. That is longer than a busy
 * machine keeps the sender from its queue, and short against the failure detector.
 */
export const queuedFrameWait = 200;
/** If something is unstable and makes no progress for this long, a member reminds all others of it. */
export const repeatDelay = 40;
/** The longest time between two reminders of what is unstable. */
export const repeatDelayMax = 640;
/** Once reminders are this far apart, they go by every route to the members that lag, and so do the answers. */
export const repeatEveryWay = 320;
/** A member repeats its flush messages after this long. */
export const flushRepeat = 40;
/** Once repetitions of a flush message are this far apart, it goes over the stream as well. */
export const flushRepeatOverStream = 4 * flushRepeat;
/** Once repetitions of a flush message are this far apart, it goes by every route. */
export const flushRepeatEveryWay = 8 * flushRepeat;
/** Load backoff: for each this many groups with work, a node's retransmissions wait {@link crowdMillis} longer. */
export const crowdGroups = 32;
/** The time that busy nodes need to answer for {@link crowdGroups} groups. */
export const crowdMillis = 16;
/** Ack vectors that the members of a large view send together in a heartbeat. */
export const ackVectorsPerHeartbeat = 64;
/** Stable watermarks that a sequencer sends between two ack vectors of a member, unless a sender needs one at once. */
export const watermarksPerAckVectorPause = 4;
/**
 * After this many answers to the sequencer that do not raise the stable watermark, a member sends its ack vectors to
 * all for a while.
 */
export const answersInVainMax = 2;
/** It then sends so many ack vectors to all, and each further time so many times more. */
export const ackVectorsToAllFactor = 16;
/** The longest time between two repetitions of a flush message. */
export const flushRepeatMax = 400;
/** After this many unanswered requests for a gap, requests and answers go by other routes in turn. */
export const nakTriesOverDatagrams = 4;
/** A datagram of this size crosses every path (IPv6's least MTU, less its headers). */
export const safeDatagramBytes = 1200;
/**
 * When larger datagrams have not come through, new ones stay that small for this long. The time doubles each time that
 * larger ones still do not come through.
 */
export const smallDatagramsFor = 30_000;
/**
 * The longest time for which datagrams stay small, and for which a link does not try a stream on which nothing has come
 * through.
 */
export const smallDatagramsForMax = 30 * 60_000;
/** The largest section that is sent in pieces: as much as a message of a stream may have. */
export const sectionInPiecesBytesMax = 1024 * 1024;
/**
 * Bytes of sections that came in part, from all sources together. The oldest sections are dropped to make room, and are
 * sent again.
 */
export const piecesBytesMax = 16 * 1024 * 1024;
/** Each piece counts this much more, so that pieces of single bytes are bounded too. */
export const pieceOverheadBytes = 128;
/** Pieces are kept for this long if no other piece of their section comes: the slowest repetition comes sooner. */
export const piecesKeptFor = 5000;
/** Ranges in one request for retransmission: a request stays small. */
export const nakRangesMax = 64;
/**
 * Bytes that a member sends in answer to one request, and to all requests of one member within {@link resendWindow}. So
 * small requests never cause a flood. The other member asks again for what is still missing.
 */
export const nakAnswerBytesMax = 1024 * 1024;
/**
 * Bytes that a member sends in answer to one request if they go in pieces. Those are many small datagrams, so this is
 * little next to a socket's buffer.
 */
export const piecesAnswerBytesMax = 128 * 1024;
/**
 * Within this time a member sends a chunk again to the first member that asks for it, and to all when a second one
 * does. Further requests for the chunk get no answer.
 */
export const resendWindow = 8;
/**
 * Bytes of one stream that a member keeps ahead of a gap, or a window if that is more. It drops further ones and asks
 * for them again.
 */
export const aheadBytesMax = 4 * 1024 * 1024;
/**
 * Bytes of frames that a member keeps for views that it has not installed yet. It drops the oldest to make room, and
 * asks for them again.
 */
export const futureBytesMax = 4 * 1024 * 1024;
/** Every frame counts this much more against the window: a socket buffer holds the kernel's bookkeeping as well. */
export const frameOverheadBytes = 512;
/** The largest size of a multicast that the options allow: all members may have to hold as much of each sender. */
export const multicastBytesMax = 64 * 1024 * 1024;
/**
 * The largest size of a multicast together with the head of a request. A longer multicast is delivered empty, at every
 * member alike.
 */
export const fragmentsBytesMax = multicastBytesMax + 64 * 1024;
/** Members of one view: an ack vector of the matrix fits a small datagram. */
export const membersMax = 1024;
/** Bytes of deliveries that a joiner holds while it waits for its state. Above this the senders wait for it. */
export const heldBytesMax = 64 * 1024 * 1024;
/** Bytes of one chunk of state, or of one message from member to member: well below what a stream message may have. */
export const linkMessageBytesMax = 1024 * 1024 - 4096;
/** Chunks of state that may wait for a joiner's actor: enough to keep it busy, and little next to a state. */
export const stateChunksMax = 16;
/** A joiner tells its donor each time that its actor has taken in this many chunks. */
export const stateChunksTold = 4;
/** The donor of a state waits while this many bytes are under way on its link; twice as many to a far node. */
export const linkWindowBytes = 2 * 1024 * 1024;
/**
 * A link that has made no progress for this long sends again what is not acknowledged. If that is in vain, it tries its
 * other routes in turn.
 */
export const linkRepeat = 1000;
/**
 * A link that sends by datagrams repeats what is not acknowledged after this long: datagrams get lost, while a stream
 * loses nothing by itself.
 */
export const linkRepeatOfDatagrams = 400;
/** Bytes that a link may have under way in datagrams. */
export const linkDatagramsBytesMax = 128 * 1024;
/** Point-to-point messages larger than this are cut into pieces, since a message of a stream has a largest size. */
export const pieceBytesMax = 256 * 1024;
/**
 * Bytes of point-to-point messages to one node that wait for the link, or for this node's own multicasts before them.
 * Further messages are refused.
 */
export const p2pHeldBytesMax = 64 * 1024 * 1024;
/**
 * Bytes of point-to-point messages from one node that wait for what they follow. Further messages are not acknowledged,
 * so they come again.
 */
export const p2pEarlyBytesMax = 16 * 1024 * 1024;
/** Each waiting point-to-point message or piece counts this much more, so that empty messages are bounded too. */
export const p2pOverheadBytes = 256;
/** A client sends a request that was refused for now to a member again after this long at most. */
export const askAgainDelay = 50;
/**
 * A client sends no request whose number is this far above the oldest one that the group may lack. So members remember
 * no more requests than this of each client.
 */
export const requestsMax = 65_536;
/** The requests or replies in one batch. */
export const batchCallsMax = 1024;
/** The batches in one message between two nodes, and the members that each may name. So their heads fit beside a piece. */
export const batchesMax = 64;
export const batchMembersMax = 8;
/** A spare reply waits between once and twice this long. */
export const spareReplyDelay = 20;
/** A node that holds more batches of spare replies than this counts as busy. */
export const spareBatchesFew = 32;
/** A busy node holds them this much longer: a client of many shards takes that long to come back to each. */
export const spareReplyBusyDelay = 240;
/** The codecs of requests remember the bytes of so many names of nodes, which come again and again. */
export const recentNamesMax = 16;
/** Departed nodes of which a node remembers why they went, to explain missing replies. */
export const departuresMax = 256;
/** Bytes of one reply of a member. */
export const replyBytesMax = 16 * 1024 * 1024;
/** Bytes of replies that a member keeps for clients that may not have received them. It does not keep later ones. */
export const repliesBytesMax = 64 * 1024 * 1024;
/** Entries in one message that tells a joiner which requests were served. */
export const servedPerMessageMax = 4096;
/** Approximate bytes of replies and names in one message that tells a joiner which requests were served. */
export const servedBytesMax = 256 * 1024;
/** Bytes of link messages that came before their view. Further ones are not acknowledged, so they come again. */
export const earlyBytesMax = 8 * 1024 * 1024;
/** Each link message that came early counts this much more, so that empty ones are bounded too. */
export const earlyOverheadBytes = 256;
/** A link opens a broken stream again after this long. */
export const linkReopenDelay = 20;
/** A node asks for an echo this often until it knows a distance. */
export const echoRepeat = 200;
/** A node measures the round trip to a far node this often. */
export const echoEvery = 1000;
/** The round trip is the least of this many samples. */
export const echoSamples = 4;
/** After this many questions without an echo, a node stops asking: unicasts may not get through. */
export const echoesInVainMax = 8;
/** The longest round trip that timers reckon with: more than two hops by satellite. */
export const roundTripMax = 2000;
/** How often in a round trip a member looks for new gaps in the stream of a far sender. */
export const pollsPerRoundTrip = 32;
/** Datagrams overtake each other by up to this share of the round trip. A gap counts as a loss after that. */
export const overtakingShare = 1 / 10;
/** The answer of a far node is overdue after this many round trips. */
export const answerRoundTrips = 1.25;
/** Spans of one stream that have gaps: those of four round trips. Later gaps wait. */
export const spansMax = 4 * pollsPerRoundTrip;
/** A connection stalls for up to this many round trips if a segment is lost, and then its repetition. */
export const stallRoundTrips = 4;
/** A new connection needs up to this many round trips for its handshakes and, starting slowly, for a chunk of state. */
export const linkRoundTrips = 10;
/** A heartbeat may wait behind state for this many round trips: at 1 % loss, TCP may carry only 15 KB in each. */
export const queueRoundTrips = 50;

// Control plane
// ------------------------------------------------------------------------------------------------------------------

/**
 * Nodes of a domain. Between machines every node hears the heartbeats of every other, so more nodes would spend their
 * time on that.
 */
export const nodesMax = 1024;

/** One message tells of the fates of so many missing nodes. */
export const fatesPerMessageMax = 64;

/** The most stated voters. Each votes on every change, and its vacant seat is part of the configuration. */
export const votersMax = 255;
/** Above this many nodes a domain is large. Its nodes defer what each would otherwise do at once for all others. */
export const smallDomainMax = 16;
/** A node remembers so many polls. An answer to an earlier one is no sign of life. */
export const pollsKept = 16;
/** A node whose answer so many polls in a row have not named sends heartbeats again. */
export const pollsUnnamedMax = 4;
/** Within so many heartbeats, all nodes that exempt a dead one from heartbeats have had its death confirmed. */
export const heartbeatsToConfirm = 3;
/** Wall clocks that differ by no more than this, in milliseconds, count as right: see `group/clock.ts`. */
export const clockSkewMax = 1000;
/** Groups of a domain. */
export const groupsMax = 65_536;
/** Bytes of a configuration that a joiner can get: one stream message, less room for the changes that come with it. */
export const configBytesMax = 960 * 1024;
/** Of these bytes, groups leave so many to the entries of nodes that join. */
export const configSpareBytes = 16 * 1024;
/** A new group must leave room in that configuration for so many members of every group. */
export const groupMembersPlanned = 5;
/** Groups that a node has left, and of which it still remembers something. */
export const groupsLeftMax = 256;
/** Joins in one configuration change: each joiner is sent the whole configuration at once. */
export const joinsPerProposalMax = 256;
/**
 * Joins within {@link joinsCountedFor}. Each join makes a new view of every group that the node enters. A thousand
 * nodes that start together are in after four seconds.
 */
export const joinsPerSecondMax = 256;
/** The period to which {@link joinsPerSecondMax} applies, in milliseconds. */
export const joinsCountedFor = 1000;
/** A node or an offer counts as there if it was heard within this many heartbeats: one may be lost, and one late. */
export const heartbeatsHeardFor = 3;
/** A new node asks for its groups within this many heartbeats: a program may load something first. */
export const heartbeatsToAsk = 5;
/** The last member of a group stays for this many heartbeats, to hear of nodes that are just starting. */
export const heartbeatsToHearOfSuccessors = 5;
/** When the last member of a group leaves, it waits this many timeouts for nodes that may want its state. */
export const timeoutsToHandOver = 2;
/** A process that stalled for long waits this many heartbeats for word that the others have gone on without it. */
export const heartbeatsToComeRound = 2;
/**
 * Groups that one configuration change may create. The id of a group is the change's number times
 * {@link groupIdsPerConfig}, plus a count.
 */
export const creationsPerProposalMax = 1000;
/** Group ids set aside for each configuration change. */
export const groupIdsPerConfig = 4096;
/** Single changes in one configuration change. */
export const changesPerProposalMax = 2048;
/** Bytes of one configuration change: a proposal and the change before it fit one datagram of 60,000 bytes. */
export const configChangeBytesMax = 16_384;
/** Configuration changes that a node keeps for nodes that are behind. */
export const logLengthMax = 1024;
/** Above this many single changes in its log, a node keeps only the entries that another node may still need. */
export const logChangesKept = 1024;
/** Configuration changes in one answer to a node that is behind; it asks again for more. */
export const configChangesPerMessageMax = 256;
/**
 * Answers that one node gets within a heartbeat when it asks for configuration changes. With more than this it asks for
 * more than it can take in, and its questions are small.
 */
export const answersPerHeartbeat = 16;
/** Bytes of the changes in one message, and of a configuration that is sent to all: both together fit one datagram. */
export const messageBytesMax = 24_576;
/** Incarnations that a node remembers: those of the domain, those that were in it, and those that look for one. */
export const peersMax = 4096;
/** Other domains of the same name that a node watches at a time. */
export const discoveredDomainsMax = 16;
/** The largest lag that a node tells the others, in milliseconds: no detector is so patient. */
export const lagMax = 3_600_000;
/** Bytes of a node's name. */
export const nameBytesMax = 128;
/** Bytes of a transport address. */
export const addressBytesMax = 256;
/** Bytes of the text that tells a node's process from others. */
export const processBytesMax = 256;
/** Bytes of what a node says of itself. */
export const metadataBytesMax = 512;
/** Bytes of a node's public key: 32 of X25519 in base64url are 43. */
export const publicKeyBytesMax = 43;
/** A node's weight. */
export const weightMax = 1_000_000;
/** Bytes of a group's name and of a codec's. */
export const groupNameBytesMax = 256;
/** Bytes of an explanation. */
export const reasonBytesMax = 512;
/**
 * Observers that a node remembers: more than people look at one domain. The node forgets the one that was silent
 * longest, and asks it anew who it is.
 */
export const observersMax = 64;
/** The least time between two answers to one observer, in milliseconds. */
export const showEvery = 200;
/** How often a node notes what it waits for, in milliseconds: people read the waiting time in seconds. */
export const waitsNotedEvery = 1000;
/** Groups whose waits a node notes at a time. More groups take turns, so that the notes cost a busy node little. */
export const waitsNotedMax = 256;
/**
 * A node remembers for this many points in time how much a member's own function still had to take in. The older they
 * are, the further they lie apart.
 */
export const backlogNotesMax = 64;
/** A node logs that a member's own function is behind when it has been so for this long, in milliseconds. */
export const backlogToldAfter = 10_000;
/** A node that is not in after it has offered itself to a domain for this long logs so, in milliseconds. */
export const joiningToldAfter = 5000;
/**
 * What one node shows an observer at most: members that wait for something, things that each of them waits for, and
 * nodes that went lately.
 */
export const membersShownMax = 256;
export const waitsShownMax = 16;
export const departuresShownMax = 64;
/** The most bytes of summaries of states that a node shows to an observer. */
export const summariesBytesMax = 32 * 1024;
/** How often an observer asks, and how long it relies on what a node has shown, in milliseconds. */
export const pollEvery = 500;
export const shownKeptFor = 3000;
/** An inspector or an observer gets a copy of all groups' packets for this long after it has asked. */
export const tappedFor = 3 * pollEvery;
/** After so many unanswered pings by unicast, a node also pings by multicast. */
export const pingsBeforeDetour = 3;
/** The longest time between two pings, and the least time from an answer to the next ping. */
export const pingDelayMax = 1000;
/** The time between two probes of a channel, how long an answer counts, and how long a probe keeps a subscription. */
export const channelProbeEvery = 1000;
export const channelConfirmedFor = 3 * channelProbeEvery;
export const channelSubscribedFor = 10 * channelProbeEvery;
/** A channel is worth its probes if it saves so many bytes of copies in a second. */
export const channelSavingMin = 256 * 1024;
/** A copy that a channel saves counts for so many bytes beyond its own. */
export const packetCostBytes = 1024;
/** The most channels to which a node subscribes. Over UDP each takes a socket. */
export const channelsMax = 32;
/** An audience of so many nodes shares no packet with others, so that its packets can go on its channel. */
export const largeAudienceMin = 8;
/** Joiners whose challenges a node remembers. The oldest makes room for a new one, and is sent another challenge. */
export const challengesMax = 256;
/**
 * Bytes that pad a hello where nodes have to prove their addresses. So no invitation is larger than the hello that it
 * answers, even with the longest names and addresses.
 */
export const helloPaddingBytes = 576;
/** After a message went out this many times without effect, it goes by every other route as well (W1). */
export const datagramsInVain = 3;

// Sockets and connections
// ------------------------------------------------------------------------------------------------------------------

/**
 * A connection is closed if its peer has not said within this time, in milliseconds, who it is. The time is enough for
 * some round trips, with packets lost.
 */
export const handshakeMillisMax = 5000;
/**
 * Connections whose peers have not yet said who they are. The oldest makes room for a new one, so that idle connections
 * keep nobody out.
 */
export const strangersMax = 256;
/**
 * Incoming connections whose peers have said who they are: one from each node, and as many from nodes that connect anew
 * before their old connections have ended. Strangers do not count, so they keep no member out.
 */
export const guestsMax = nodesMax + strangersMax;
/**
 * A connection of a mesh ends when nothing has come over it for this long, in milliseconds. The detector acts far
 * sooner, so this only cleans up.
 */
export const silentMillisMax = 5000;
/** The largest message of a stream. The core cuts larger ones, so that none holds up those behind it for long. */
export const streamMessageBytesMax = 1024 * 1024;
/** Unwritten stream bytes to one address: four of the largest user messages. A peer so far behind is cut off. */
export const streamBacklogBytesMax = 64 * 1024 * 1024;
/**
 * Bytes of datagrams that wait for the system, or for one peer of a mesh: eight of the largest windows. Further
 * datagrams are dropped.
 */
export const datagramBacklogBytesMax = 8 * 1024 * 1024;
/**
 * Bytes of datagrams that wait for a peer of a mesh to which there is no connection yet: a window's worth, since the
 * peer may not be there.
 */
export const connectingBytesMax = 1024 * 1024;
/**
 * Attempts to connect to seeds that are under way at once. If there are more seeds, they take turns: connecting to
 * thousands in one go would hold up the event loop and use up the open files. Nodes of the domain are not counted.
 */
export const seedDialsMax = 64;
/** Seed addresses from names, records and files: more than the largest domain has. Further ones are left out. */
export const endpointsMax = 4096;
/** Addresses whose forms a node caches. Above this it clears the cache. Domains are far smaller. */
export const knownAddressesMax = 4096;
/** Bytes in an encrypted record of a stream: as many as are read at once. Larger ones would decrypt no faster. */
export const recordBytesMax = 64 * 1024;
/**
 * What one key of AES-GCM may encrypt, in blocks of 16 bytes, each message counted as one more: 256 GiB, or three
 * thousand million small messages. An eavesdropper who compares the ciphertexts with noise then sees a difference with
 * a probability of at most 2^-61 (blocks^2 / 2^129: draft-irtf-cfrg-aead-limits, 5.1.1).
 */
export const encryptedBlocksMax = 2 ** 34;
/**
 * Counters of a sender that a receiver remembers under a key. If a path reorders datagrams by more than this, the late
 * ones are lost.
 */
export const replayWindowBits = 1024;
/**
 * Handshakes under a key that a node answers within a second. Each takes half a millisecond of X25519, so together they
 * take an eighth of a core at most.
 */
export const handshakesPerSecondMax = 256;
/**
 * Handshakes under a key that a node answers at once after a pause of four seconds: as many as the largest domain has
 * nodes, which all connect to a node that comes.
 */
export const handshakesAtOnceMax = 4 * handshakesPerSecondMax;
/**
 * One address may have the total number of handshakes divided by this: a quarter is enough for hundreds of nodes on one
 * machine.
 */
export const handshakeShares = 4;
/**
 * Addresses whose shares of the handshakes are counted. The oldest is forgotten to make room. That gives nobody more,
 * since the limits on all handshakes together still hold.
 */
export const handshakeAddressesMax = 256;
/**
 * Incarnations that a node remembers as proven: one for each node of the largest domain, and as many again that have
 * just gone.
 */
export const provenMax = 2 * nodesMax;
/**
 * Incarnations that a node remembers as not proven yet: as many as a domain has that starts at once. Whoever replays
 * recorded packets fills this table, not the one of proven incarnations.
 */
export const unprovenMax = 256;
/**
 * Messages within a second of each of three kinds: challenges to strangers, challenges to nodes that had proven
 * themselves, and answers to challenges. The largest domain needs as many if all its nodes start at once.
 */
export const challengesPerSecondMax = 1024;
/**
 * Challenges, and answers to them, that go to all nodes within a second, counted by the same three kinds as in {@link
 * challengesPerSecondMax}. If a recorded datagram is replayed to all nodes, each of them may answer to all.
 */
export const challengesToAllPerSecondMax = 16;
/**
 * Bytes that came under a group key that the node does not have yet: as much as all senders may have under way. The
 * oldest are dropped, and asked for again. Each packet counts {@link frameOverheadBytes} more.
 */
export const waitingForKeyBytesMax = 4 * 1024 * 1024;
/** A node accepts a former group key for this long, in milliseconds: longer than anything is under way. */
export const formerKeyMillis = 10_000;
/**
 * Former group keys that a node keeps. If the key changes more often than this within that time, the first ones are
 * forgotten early.
 */
export const formerKeysMax = 16;
/** A node asks for a group key that has not come after this long, in milliseconds: as a rule the key is on its way. */
export const groupKeyAskDelay = 10;
/** Each further question for a group key comes after twice as long, up to this time. */
export const groupKeyAskDelayMax = 160;
/** After this many unanswered requests for a group key, both ends multicast too: a path may drop unicasts. */
export const groupKeyAsksByUnicast = 2;
/** After this many questions for a group key in vain, the node logs that it waits. */
export const groupKeyAsksToWarn = 8;
/** Milliseconds for which failures of one kind are counted between log lines: a line a second can still be read. */
export const logWindowMillis = 1000;
/**
 * Kinds of log lines that are counted apart. The code and the system's errors name them, so there are a few dozen. All
 * kinds beyond this number share one count.
 */
export const logKindsMax = 64;

// Applications
// ------------------------------------------------------------------------------------------------------------------

/**
 * Messages and states that are nested more deeply are refused on both sides: such a depth is a mistake, or made to
 * overflow a stack.
 */
export const depthMax = 100;
/** A value with more items is refused on both sides. This bounds what a decoder allocates. */
export const itemsMax = 4_000_000;
/**
 * Structures in a group's table: a program has fewer kinds of objects. Objects of any further structure carry their
 * keys with them.
 */
export const structuresMax = 1024;
/** Keys of a structure: objects with more are tables rather than records. */
export const structureKeysMax = 64;
/** Characters of a structure's keys: longer ones are data. */
export const structureCharactersMax = 1024;
/** Characters in a whole table, so that it fits into one chunk of a snapshot. */
export const structuresCharactersMax = 48 * 1024;
/**
 * If one piece of bytes in a state is longer than this, its bytes are collected as they come: an announced length alone
 * takes no memory.
 */
export const announcedBytesMax = 64 * 1024 * 1024;
/** Bytes of a group's queue, unless the user says otherwise: 65,536 messages of 16 MiB would be no bound. */
export const queueBytesMax = 64 * 1024 * 1024;
/**
 * Clients of which a member remembers the last request that it has handled. A client that was forgotten sends again
 * what it has sent too early.
 */
export const clientsMax = 10_000;
/** Characters of the reason why there is no reply: a reason is for people to read. */
export const replyReasonLengthMax = 1000;
/** Multicasts that one message reports as left out. Those that are left out meanwhile go together in the next one. */
export const verdictsPerMessageMax = 64;
/**
 * Multicasts of which a member remembers that it, or another member, has left them out. Above this it gives up the
 * oldest, and the log says so.
 */
export const verdictsRememberedMax = 4096;
/**
 * Comparisons of digests that a member waits for. Above this it gives up the oldest: a member is far behind, or takes
 * no part.
 */
export const digestChecksMax = 32;
/** The length of a digest, in characters. */
export const digestLengthMax = 128;
/**
 * A ref may name a node that nobody has heard of, since the node may just have joined. Calls to it wait this long for
 * the node, in milliseconds.
 */
export const strangerMillis = 1000;
/** Calls that may wait for one node that nobody has heard of. */
export const strangerCallsMax = 1024;
/** Departed nodes that a node remembers. It takes a moment longer to see that refs to earlier ones are dead. */
export const departedMax = 1024;
/** Targets for which dead letters are counted. */
export const deadLetterTargetsMax = 1024;

/** A ledger remembers at most so many former members of one durable group. With many groups it remembers fewer. */
export const formerMembersMax = 256;
export const formerMembersMin = 4;
/** Former members of all durable groups together, so that a ledger fits into one message. */
export const ledgerEntriesMax = 8192;
/** Earlier lineages of a domain that a ledger remembers. */
export const endedDomainsMax = 64;
/** Dead incarnations for which a folder votes, besides those of its configuration: a later one may still have them. */
export const inheritedIncarnationsMax = 256;
/** Logs of one group of which a member tells its coordinator. */
export const logsShownMax = 1024;
/** A node that waits for the folders of others says so in the log this often, in milliseconds. */
export const restartToldEvery = 30_000;
/** A group that waits for logs first says so after this time, in milliseconds. */
export const resumeToldAfter = 2000;
/** It says so this much later while a node of the domain may be opening them. A call times out only after that. */
export const resumeToldLater = 20_000;
/** A node gives up after so many timeouts without a word from a living process that shares its directory. */
export const timeoutsToHearNeighbour = 8;
/** The most bytes of a directory's identity, and of its path. Two paths and a remedy fit into a refusal. */
export const directoryBytesMax = 140;
/** A node that waits polls this often for folders of processes that have died, in milliseconds. */
export const inheritEvery = 300;

/** Lineages of which a node remembers that it has split off from them. No packet of an older one is still under way. */
export const splitsMax = 256;

/** Bytes of the states that a member brings back from a component. All members hold them in memory for the merge. */
export const carriedBytesMax = 512 * 1024 * 1024;

/** Senders and components that a partitionable group remembers as parts of its state. */
export const ancestorsMax = 4096;

/** Lost members that the view of a partitionable group names, the latest ones. */
export const missingMax = 128;

/**
 * How long a grant of a lease binds its grantor. The exclusion of a crashed node may wait so long, unless the system
 * confirms its death. All nodes must have the same.
 */
export const leaseMillis = 300;
/** A holder counts a grant for this share of its time. The rest is the margin for clocks that run at different rates. */
export const leaseShareTrusted = 0.9;
/** A holder asks so often in the time of one lease, which then outlasts one lost packet. */
export const leaseRequestsPerLease = 3;
/** A node renews its lease for this long after somebody has wanted one. */
export const leaseWantedFor = 60_000;

/*
 * The limits of `ctx.send` and `ctx.after`. They decide whether a replicated function throws, so they are no options:
 * all replicas must have the same, and so must a node that replays a log later.
 */

/** The pending timers of a group, and the bytes of their messages and names. */
export const timersMax = 2_000_000;
export const timersBytesMax = 512 * 1024 * 1024;
/** The unconfirmed sends of a group, and the bytes of their messages. One target, and one call, may have half. */
export const sendsMax = 2_000_000;
export const sendsBytesMax = 128 * 1024 * 1024;
/** The message of one send or timer. */
export const effectBytesMax = 4 * 1024 * 1024;
/** The name of a timer, in characters. */
export const timerNameLengthMax = 1024;
/** A target remembers this many epochs of a source. A source transmits only the oldest that it still has. */
export const epochsKept = 8;
/** For each epoch it remembers this many views of the source in which sends came. */
export const spansKept = 32;
/** From so many unconfirmed sends, or bytes of them, a group holds back its outside callers. */
export const backlogHigh = sendsMax / 16;
export const backlogBytesHigh = sendsBytesMax / 16;
/** The failed messages that a group keeps, and their bytes. */
export const failedMax = 100_000;
export const failedBytesMax = 128 * 1024 * 1024;

/** Most shards of the actors of one name. Each may become a group. */
export const shardsMax = 4096;
