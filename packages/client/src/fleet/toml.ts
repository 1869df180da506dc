import { lookalikeAt, readTextFile } from '@idunn/kernel/text';
import { parse, TomlError } from 'smol-toml';

/** A TOML file as far as it can be read. */
export interface LenientToml {
  /** Empty if the file cannot be read. */
  readonly value: Readonly<Record<string, unknown>>;
  /** Where and why the file cannot be read: `FILE:LINE:COLUMN: cause`. */
  readonly wrong: string | null;
}

export async function readToml(file: string): Promise<LenientToml> {
  const wrong = (line: number, column: number, because: string): LenientToml => ({
    value: {},
    wrong: `${file}:${line}:${column}: ${because}`,
  });
  const read = await readTextFile(file);
  if (read === null) return wrong(1, 1, 'the file is not there');
  if ('fault' in read) return wrong(read.fault.line, read.fault.column, read.fault.because);
  try {
    return { value: parse(read.text), wrong: null };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const message = (error.message.split('\n')[0] ?? '').replace('Invalid TOML document: ', '');
    return wrong(error.line, error.column, message + lookalikeAt(read.text, error));
  }
}

/** True if the binding is for another machine. Its users, ports and files then do not apply to this one. */
export const isOtherNode = (node: unknown): boolean => typeof node === 'string' && node !== 'local';
