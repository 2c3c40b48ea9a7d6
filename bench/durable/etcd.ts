/** etcd with its defaults, through the client etcd3. */
import { loadClient } from '../peers/channel.js';
import type { Contender } from './contender.js';

/** The parts of the client that are used here. */
interface Client {
  readonly Etcd3: new (options: { hosts: string }) => {
    readonly kv: { put(request: { key: Buffer; value: Buffer }): Promise<unknown> };
    readonly maintenance: { status(): Promise<{ leader: string; header: { member_id: string } }> };
    close(): void;
  };
}

const url = (port: number): string => `http://127.0.0.1:${port}`;

/** One `Put` for each write. */
export const etcd: Contender = {
  command: 'etcd',
  debianPackage: 'etcd-server',
  clients: { etcd3: 1 },
  needs: () => undefined,
  confirms: (members) => `\`Put\`: synced at ${members === 1 ? 'the server' : 'a majority'}`,
  argumentsOf: ({ folder, port, peerPort }, { members }) => [
    `--name=n${port}`,
    `--data-dir=${folder}`,
    `--listen-client-urls=${url(port)}`,
    `--advertise-client-urls=${url(port)}`,
    `--listen-peer-urls=${url(peerPort)}`,
    `--initial-advertise-peer-urls=${url(peerPort)}`,
    `--initial-cluster=${members.map((member) => `n${member.port}=${url(member.peerPort)}`).join()}`,
    '--logger=zap',
    '--log-level=error',
  ],
  async connect({ members, modules }) {
    const { Etcd3 } = await loadClient<Client>(modules, 'etcd3');
    for (const { port } of members) {
      const client = new Etcd3({ hosts: url(port) });
      const { leader, header } = await client.maintenance.status();
      if (leader === header.member_id) return (key, value) => client.kv.put({ key: Buffer.from(key), value });
      client.close();
    }
    throw new Error('etcd has no leader');
  },
};
