/**
 * Signing up, in and out, and deleting an account. These take a password or set a cookie, so they are routes beside the
 * gateway. Another site's page cannot use them, since a browser lets it send neither JSON nor DELETE here.
 */
import { createHash, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import express, { type NextFunction, type Request, type Response } from 'express';
import { exists, NotUnique, type User } from 'nact-groups/objects';
import { rateLimit } from 'nact-groups/toolkit';
import { z } from 'zod';
import { Refused } from './errors.js';
import { market, system } from './market.js';
import { sessionMillis } from './objects/session.js';
import { hashed, matches } from './passwords.js';

const { accounts, sessions } = market;
const tries = rateLimit(system, 'sign-in', { limit: 20, window: 60_000, durable: true });

const credentials = z.object({
  name: z
    .string()
    .trim()
    .toLowerCase()
    .regex(/^\w{2,20}$/, 'A name has 2 to 20 letters from a to z, or digits.'),
  password: z.string().min(8, 'A password has at least 8 characters.').max(200),
});

const application = credentials.extend({ email: z.email('A new account needs an e-mail address.').max(254) });

async function formIn<Form>(request: Request, schema: z.ZodType<Form>): Promise<Form> {
  const { data, error } = schema.safeParse(request.body);
  if (error) throw new Refused(error.issues[0]?.message);
  const { allowed } = await tries.take(request.ip ?? '');
  if (!allowed) throw new Refused('Too many tries. Wait a minute.');
  return data;
}

function sessionOf(token: string) {
  return sessions.of(createHash('sha256').update(token).digest('hex'));
}

function sessionIn({ headers: { cookie = '' } }: IncomingMessage) {
  const token = /(?:^|; )market=(\w+)/.exec(cookie)?.[1];
  return token ? sessionOf(token) : undefined;
}

async function beginSession(name: string, request: Request, response: Response): Promise<void> {
  const token = randomBytes(32).toString('hex');
  await sessionIn(request)?.end();
  await sessionOf(token).begin(name);
  response.cookie('market', token, { httpOnly: true, sameSite: 'lax', secure: request.secure, maxAge: sessionMillis });
  response.sendStatus(204);
}

async function endSession(request: Request, response: Response): Promise<void> {
  await sessionIn(request)?.end();
  response.clearCookie('market').sendStatus(204);
}

/** The name in the request's form, if the password there is right. */
async function provenName(request: Request): Promise<string> {
  const { name, password } = await formIn(request, credentials);
  const known = await accounts.of(name).password();
  if (!known || !(await matches(password, known))) throw new Refused('The name or the password is wrong.');
  return name;
}

/** The member whose session the request names, or else a guest. */
export async function userOf(request: IncomingMessage): Promise<User> {
  const name = await sessionIn(request)?.owner();
  if (name && (await exists(accounts.of(name)))) return { id: name, account: name };
  // a gateway limits each user's subscriptions, so guests do not share one id
  return { id: `guest:${request.socket.remoteAddress ?? ''}` };
}

/** The routes. A refusal is the status 400 with a sentence for the user. */
export const signIn = express.Router();

signIn.post('/accounts', express.json(), async (request, response) => {
  const { name, email, password } = await formIn(request, application);
  await accounts.of(name).open(email, await hashed(password));
  await beginSession(name, request, response);
});

signIn.delete('/accounts', express.json(), async (request, response) => {
  await accounts.of(await provenName(request)).close();
  await endSession(request, response);
});

signIn.post('/session', express.json(), async (request, response) => {
  await beginSession(await provenName(request), request, response);
});

signIn.delete('/session', endSession);

signIn.use((error: unknown, _request: Request, response: Response, next: NextFunction) => {
  if (error instanceof Refused) response.status(400).type('text').send(error.message);
  else if (error instanceof NotUnique) response.status(400).type('text').send('That address has an account.');
  else next(error);
});
