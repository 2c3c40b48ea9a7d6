/** A browser for the site of worker.ts. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

/** Returns a function that visits the site, and resolves with the counts of its three stores. */
export function visitor(port: number): () => Promise<unknown> {
  let cookie = '';
  return async () => {
    // without an agent no connection outlasts its request
    const request = get({ host: '127.0.0.1', port, agent: false, headers: { cookie } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? cookie;
    return json(response);
  };
}
