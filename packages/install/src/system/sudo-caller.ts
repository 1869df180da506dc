import type { InstallEnvironment } from './context.ts';

export interface SudoCaller {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

/** The ordinary user who ran this command through sudo. `null` without sudo. */
export function sudoCaller(environment: InstallEnvironment): SudoCaller | null {
  const [name = '', uid = '', gid = ''] = ['USER', 'UID', 'GID'].map((part) => environment.variable(`SUDO_${part}`));
  const isNamed = name !== '' && /^[1-9]\d*$/.test(uid) && /^\d+$/.test(gid);
  return environment.root && isNamed ? { name, uid: Number(uid), gid: Number(gid) } : null;
}
