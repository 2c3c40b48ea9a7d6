/** Which releases of a package its adapter has to work with. */

/**
 * The newest release and the one before: the last of the major version before, or of the minor version before if
 * there is only one major version or `isByMinor`. Versions below 1 count only if there is no other.
 */
export function lastTwo(versions: readonly string[], newest: string, isByMinor = false): string[] {
  const partsOf = (version: string) => version.split('.').map(Number) as [number, number, number];
  const [major, minor] = partsOf(newest);
  const isEarlier = ([a, b]: readonly [number, number, number]) =>
    a < major || ((isByMinor || major <= 1) && a === major && b < minor);
  const before = versions
    .filter((version) => /^[\d.]+$/.test(version) && isEarlier(partsOf(version)))
    .sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));
  return [newest, ...before.slice(-1)];
}
