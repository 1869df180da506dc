// Part of the packed command: runs its chunks, which are CommonJS, because only a script can be given V8's compiled
// code. Node's own compile cache holds no function's body, and needs a directory that it may write and trust.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';

/** V8 refuses code of another version or with other flags. It does not promise that for another kind of machine. */
export const compiledFile = (file) => `${file}.${process.platform}-${process.arch}`;

const GIVEN = 'module, exports, require, __filename, __dirname, importMeta';

/** A bundle is ASCII. */
export const scriptOf = (filename, source, cachedData) =>
  new Script(`(function (${GIVEN}) {${source.toString('latin1')}\n})`, { filename, cachedData });

/** The file begins with the source that was compiled, because V8 compares only the length. */
function compiledCode(file, source) {
  try {
    const compiled = readFileSync(compiledFile(file));
    return source.equals(compiled.subarray(0, source.length)) ? compiled.subarray(source.length) : undefined;
  } catch {
    return undefined;
  }
}

const modules = new Map();

function load(name) {
  if (!name.startsWith('./')) {
    return process.getBuiltinModule(name) ?? load('node:module').createRequire(import.meta.url)(name);
  }
  if (!modules.has(name)) {
    const [file, module] = [join(import.meta.dirname, name), { exports: {} }];
    const source = readFileSync(file);
    modules.set(name, module);
    const run = scriptOf(file, source, compiledCode(file, source)).runInThisContext();
    run(module, module.exports, load, file, import.meta.dirname, import.meta);
  }
  return modules.get(name).exports;
}

export const main = () => load('./command.js').main();
