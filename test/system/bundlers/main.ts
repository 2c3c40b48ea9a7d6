/** Installs the packed library beside the newest bundlers, and runs a job's module under each of them. */
import { readCommandLine } from '../../harness/command-line.js';
import { inFreshProject } from '../../harness/fresh-project.js';
import { sources } from './sources.js';

readCommandLine('npm run verify -- bundlers\n  --help', {});
const packages = ['next', 'react', 'react-dom', 'vite', 'webpack', 'esbuild'];
inFreshProject(sources, packages, new URL('./building.js', import.meta.url));
