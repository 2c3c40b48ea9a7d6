/**
 * The key of an internal prop of replicated actors. If it is true, later messages soon replace what the state holds. Its
 * messages then count as no writes when two domains meet, so a front end that starts first does not keep its servers out.
 */
export const transient = Symbol('transient');
