import { parseEnvFile } from '../env-file/index.ts';
import type { Setting } from './service.ts';

type FileSetting = Pick<Setting, 'value' | 'unread'>;

/** The variables of a unit's EnvironmentFile=. Without `format`, those of a `.env` that its program may load. */
export function settingsIn(bytes: Buffer, format?: 'systemd'): (readonly [string, FileSetting])[] {
  const { entries, faults } = parseEnvFile(bytes, format);
  const settings = new Map<string, FileSetting>();
  const unread = (name: string, why: string): unknown => settings.set(name, { value: '', unread: why });
  // Even a file that cannot be parsed shows which variables it sets.
  for (const [, name = ''] of faults.length === 0 ? [] : bytes.toString().matchAll(/^\s*(\w+)\s*=(?!=*$)/gm)) {
    unread(name, 'the file cannot be read up to this variable');
  }
  // It is unknown which library loads a `.env`, so a value is trusted only if Node's dotenv would read it the same.
  const others = format === undefined ? parseEnvFile(bytes, 'dotenv').entries : entries;
  for (const { name, value, line, doubt } of entries) {
    if (doubt !== undefined) unread(name, `line ${line}: ${doubt}`);
    else if (others.some((one) => one.line === line && one.value === value)) settings.set(name, { value });
    else unread(name, `line ${line}: dotenv libraries read it differently`);
  }
  for (const { name = '', line, why } of faults) unread(name, `line ${line}: ${why}`);
  return [...settings].filter(([name]) => /^\w+$/.test(name));
}
