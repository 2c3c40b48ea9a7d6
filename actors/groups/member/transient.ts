/**
 * The key of an internal prop of replicated actors. If the prop is true, the state is soft: later messages soon
 * overwrite it. When two domains of the same name meet, the one with writes wins, and the messages of such an actor do
 * not count as writes. So a front end that has started first does not win against its servers.
 */
export const transient = Symbol('transient');
