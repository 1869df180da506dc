// Planning refuses values that nginx's configuration cannot express. Each value is checked again here, where it enters
// a directive.

import { isNginxPath, type ListenAddress } from '@idunn/config';
import { digestJson } from '@idunn/kernel';
import { addressText, type Snapshot } from '@idunn/router';

function checked(text: string, isSafe: boolean): string {
  if (!isSafe) throw new TypeError(`${JSON.stringify(text)} cannot be written into nginx's configuration`);
  return text;
}

/** A name, prefix, address or range. */
export const word = (text: string): string => checked(text, /^[\w.~*:/[\]-]+$/.test(text));
export const quoted = (path: string): string => `"${checked(path, isNginxPath(path))}"`;
export const address = (at: ListenAddress): string => word(addressText(at));
/** Turns a name or prefix into a regular expression. `*` stands for one label, as in the router. */
export const pattern = (text: string): string => word(text).replaceAll('.', '\\.').replace('*', '[^.]+');

export const block = (head: string, lines: readonly string[]): string[] => [
  `${head} {`,
  ...lines.map((line) => `  ${line}`),
  '}',
];

export const shortDigest = (value: unknown): string => digestJson(value).slice(-24);

/** The address of a snapshot's member; empty without one. */
export const backendOf = ({ members: [member] }: Snapshot): string =>
  member === undefined ? '' : address(member.backend);
