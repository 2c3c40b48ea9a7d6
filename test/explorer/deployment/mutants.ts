export function tryMutants(_w: readonly string[]): boolean { return true; }
