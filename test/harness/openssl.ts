/** Tests of TLS make their certificates with the command `openssl`. */
import { spawnSync } from 'node:child_process';

/** Why they cannot run here; null if they can. */
export function whyNoOpenssl(): string | null {
  const isMissing = spawnSync('openssl', ['version']).error !== undefined;
  return isMissing ? 'openssl is not installed (Debian: apt-get install openssl)' : null;
}
