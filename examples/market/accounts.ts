/** An account's key is its name. The calls of one key run one at a time, so only one person gets each name. */
import { defineObject, spawnObjects } from 'nact-groups/objects';
import type { Hashed } from './passwords.js';
import { stored, system } from './system.js';

const account = defineObject({
  state: (): { email?: string; password?: Hashed } => ({}),
  unique: { email: ({ email }) => email?.toLowerCase() },
  methods: {
    /** False if the name is taken. Fails with `NotUnique` if the address is, and then leaves the name free. */
    claim({ state }, email: string, password: Hashed) {
      if (state.password) return false;
      state.email = email;
      state.password = password;
      return true;
    },
    password: ({ state }) => state.password,
  },
});

/** No page reaches these: see sign-in.ts. */
export const accounts = spawnObjects(system, account, 'accounts', stored);
