// Prints how many written words each kind of page has.
import { wordCounts } from './lib/manual.mjs';

console.table(wordCounts());
