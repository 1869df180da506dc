// Writes V8's code for every function of one chunk of the command. The Node that is packed must run this.
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { compiledFile, scriptOf } from './command-loader.mjs';

const file = process.argv[2];
const source = readFileSync(file);
setFlagsFromString('--no-lazy');
const script = scriptOf(file, source);
// The code names the flags at this moment, and a process with other flags refuses it.
setFlagsFromString('--lazy');
writeFileSync(compiledFile(file), Buffer.concat([source, script.createCachedData()]));
