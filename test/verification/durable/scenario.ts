/** What the scenarios of durable groups share. */
import test, { type ExecutionContext } from 'ava';
import { Cluster, type Setup } from './cluster.js';
import { moments } from './moments.js';

/** A test that begins with these nodes, the oldest first, and a confirmed message. It ends with a check of the run. */
export function scenario(
  title: string,
  { nodes, ...setup }: Setup & { readonly nodes: string },
  body: (t: ExecutionContext, cluster: Cluster) => Promise<void>,
): void {
  test.serial(title, async (t) => {
    const cluster = new Cluster(setup);
    t.teardown(() => cluster.crash(...cluster.names));
    for (const name of nodes.split(' ')) await cluster.bringUp(name);
    await body(t, cluster);
    t.notThrows(() => cluster.stop());
  });
}

/** Lets time pass until all these nodes are at a moment. */
export async function reach(cluster: Cluster, moment: keyof typeof moments, ...names: string[]): Promise<void> {
  await cluster.domain.until(() => names.every((name) => moments[moment](cluster.host(name))));
}

/** True if a node confirms a new message in so many milliseconds. */
export function confirms(cluster: Cluster, name: string, millis = 4000): Promise<boolean> {
  let isConfirmed = false;
  void cluster.send(name).then((outcome) => (isConfirmed = outcome));
  return cluster.within(millis, () => isConfirmed);
}

/** Removes the files with this ending from a node's machine. */
export function lose(cluster: Cluster, name: string, ending: '.votes' | '.log'): void {
  const disk = cluster.domain.disk(name);
  for (const file of disk.files()) if (file.endsWith(ending)) disk.wipe(file);
}
