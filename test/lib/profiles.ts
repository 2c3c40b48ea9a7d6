/** What a node with the default options says of itself, besides its name, its address and its claims. */
export const ordinary = {
  voters: 0,
  hasFolder: false,
  isScript: false,
  isReturning: false,
  letterbox: '',
  dataDirectory: null,
  heartbeat: 100,
  timeout: 1000,
} as const;
