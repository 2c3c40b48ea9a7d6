/** What the benchmark needs of a system that confirms writes on disk. */

/** Where the members of one system run. */
export interface Site {
  /** One folder and two free ports of 127.0.0.1 for each member. */
  readonly members: readonly { readonly folder: string; readonly port: number; readonly peerPort: number }[];
  /** The folder with the npm packages of the clients. */
  readonly modules: string;
}

/** Writes a value. Resolves when the system has confirmed it. */
export type Write = (key: string, value: Buffer) => Promise<unknown>;

/** A system with servers. */
export interface Contender {
  readonly command: string;
  readonly debianPackage: string;
  /** The npm packages of its client, with their major versions. */
  readonly clients: Readonly<Record<string, number>>;
  /** The first version, as major and minor, that can confirm writes on disk with so many members; and what that takes. */
  needs(members: number): { readonly version: readonly [number, number]; readonly feature: string } | undefined;
  /** What a confirmation means. */
  confirms(members: number): string;
  /** The arguments of one server. May write files into its folder. */
  argumentsOf(own: Site['members'][number], site: Site): readonly string[];
  /** Connects to the leader. Rejects while the servers are not ready. */
  connect(site: Site): Promise<Write>;
}
