/** A suite imports this before its test files, to run only their first tier. */
import { leaveOutSecondTier } from '../tiers.js';

leaveOutSecondTier();
