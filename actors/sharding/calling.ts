/** How code that may not import objects calls one for a user. */

/** The method by which an object's ref makes a call for the caller of `callAs`. */
export const callFor = Symbol('callFor');
