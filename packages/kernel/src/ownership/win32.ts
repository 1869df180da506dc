// Calls functions of Windows libraries through the foreign function package koffi.

import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Not a dependency of Idunn: the owner of a Windows machine installs it into the agent's folder. */
export const KOFFI = 'koffi@3.3.6';

interface Koffi {
  load(library: string): { func(prototype: string): WindowsCall };
  address(buffer: Buffer): bigint;
}

/** Handles and numbers go in and come out as numbers, structures as buffers in the layout of 64-bit Windows. */
type WindowsCall = (...values: readonly (number | string | Buffer | null)[]) => number;

/** `native/node_modules/koffi` in the nearest folder above this module; `null` if it is not installed. */
export function koffiPath(): string | null {
  for (let folder = dirname(fileURLToPath(import.meta.url)); ; folder = dirname(folder)) {
    const path = join(folder, 'native', 'node_modules', 'koffi');
    if (existsSync(path)) return path;
    if (folder === dirname(folder)) return null;
  }
}

function koffi(): Koffi {
  const path = koffiPath();
  if (path === null) throw new Error(`${KOFFI} is not installed in the agent’s folder`);
  return createRequire(import.meta.url)(path) as Koffi;
}

/** The functions of a library, each given as `RESULT (PARAMETERS)`. Nothing is loaded before the first use. */
export function windowsCalls<Name extends string>(
  library: string,
  prototypes: Readonly<Record<Name, string>>,
): () => Readonly<Record<Name, WindowsCall>> {
  let calls: Record<Name, WindowsCall> | undefined;
  return () => {
    if (calls !== undefined) return calls;
    const loaded = koffi().load(library);
    const declare = ([name, text]: [string, string]) => [name, loaded.func(text.replace('(', `${name}(`))];
    calls = Object.fromEntries(Object.entries<string>(prototypes).map(declare)) as Record<Name, WindowsCall>;
    return calls;
  };
}

/** Returns a buffer's address, for use as a pointer in a structure. The caller must keep the buffer alive. */
export const addressOf = (buffer: Buffer): bigint => koffi().address(buffer);
