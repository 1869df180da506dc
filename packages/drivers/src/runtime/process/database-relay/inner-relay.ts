import { relayLoopback } from './pipe.ts';

// Runs in a program's network namespace, and carries its connections to its database and its links out of it.

// In a container or a preview the program needs its database until it exits, and its exit ends this process too.
if (process.ppid === 1 || process.argv[3] === 'outlast') process.on('SIGTERM', () => {});

await relayLoopback(process.argv[2] ?? '');
