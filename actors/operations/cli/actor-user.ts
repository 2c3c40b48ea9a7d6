/** `nact-groups actor ask --user`: reads the user. */
import { InvalidArgumentError, Option } from 'commander';
import { ifPossible } from '../../storage/disk/failures.js';
import { valueIn } from '../json-reading.js';
import { encodeShown } from '../../groups/admin/values.js';

/** The flag. Its value is the encoded user. */
export function userOption(): Option {
  const description = 'call an object with this ctx.user: an id, or JSON with an id and further fields';
  return new Option('--user <USER>', description).argParser(userIn);
}

function userIn(text: string): Uint8Array {
  const user = /^\s*["[{]/.test(text) ? ifPossible(() => valueIn(text)) : text;
  const whole = (typeof user === 'string' ? { id: user } : user) as { readonly id?: unknown } | undefined;
  if (typeof whole?.id === 'string' && whole.id !== '') return encodeShown(whole);
  throw new InvalidArgumentError('Must be an id, or JSON whose id is a string, such as {"id":"ann","role":"admin"}.');
}
