import { relayLoopback } from './pipe.ts';

// Runs in a program's network namespace, and forwards connections to the program's database and links.

// Ignore SIGTERM in a container or a preview. The program needs its database until it exits, and its exit ends this
// process too.
if (process.ppid === 1 || process.argv[3] === 'outlast') process.on('SIGTERM', () => {});

await relayLoopback(process.argv[2] ?? '');
