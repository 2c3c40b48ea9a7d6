/** Makes state transfers slow in a simulated domain. */
import type { TestDomain } from '../../actors/testkit/domain.js';

/** Each stream carries so many bytes in a millisecond. */
export function throttle({ simulation }: Pick<TestDomain<unknown>, 'simulation'>, rate: number): void {
  const freeAt = new Map<string, number>();
  simulation.network.rules.add(({ kind, from, to, bytes }) => {
    if (kind !== 'stream') return undefined;
    const at = Math.max(freeAt.get(`${from} ${to}`) ?? 0, simulation.now) + bytes.length / rate;
    freeAt.set(`${from} ${to}`, at);
    return { kind: 'delay', millis: at - simulation.now };
  });
}
