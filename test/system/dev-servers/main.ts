/** Installs the packed library beside the newest Next.js and Vite, and edits a module under their development servers. */
import { readCommandLine } from '../../harness/command-line.js';
import { inFreshProject } from '../../harness/fresh-project.js';
import { sources } from './sources.js';

readCommandLine('npm run verify -- dev-servers\n  --help', {});
inFreshProject(sources, ['next', 'react', 'react-dom', 'vite'], new URL('./editing.js', import.meta.url));
