// Turns the facts of a repository into a recipe and a binding: one JSON document in, one out. It is a separate process,
// so that a slow regular expression cannot block the daemon.
import { json } from 'node:stream/consumers';
import { type Examination, examine } from './examine.ts';

process.stdout.write(JSON.stringify(examine((await json(process.stdin)) as Examination)));
