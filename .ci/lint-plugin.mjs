/** Lends oxlint the one rule of eslint.config.js that it lacks. */
import { builtinRules } from 'eslint/use-at-your-own-risk';

export default { meta: { name: 'lent' }, rules: { 'no-restricted-syntax': builtinRules.get('no-restricted-syntax') } };
