import type { FileOwner } from '@idunn/system/files';

export interface ImageUser extends FileOwner {
  readonly home: string | null;
}

export const ROOT_USER: ImageUser = { uid: 0, gid: 0, home: '/root' };

export const isRootUser = (user: string): boolean => /^(?:root|0|)(?::|$)/.test(user);

/** Resolves an image's `USER` by its /etc/passwd and /etc/group, as Docker does. `null` if a name is unknown. */
export function imageUserOf(written: string, passwd: string, groups: string): ImageUser | null {
  const [user = '', group] = written.split(':');
  const find = (text: string, name: string): readonly string[] | undefined => {
    const rows = text.split('\n').map((line) => line.split(':'));
    const bare = /^\d+$/.test(name) ? [name, '', name, '0'] : name === 'root' ? [name, '', '0', '0'] : undefined;
    return rows.find((row) => row[0] === name || row[2] === name) ?? bare;
  };
  const account = find(passwd, user || '0');
  const [uid, gid] = [Number(account?.[2]), Number(group ? find(groups, group)?.[2] : account?.[3])];
  return Number.isInteger(uid) && Number.isInteger(gid) ? { uid, gid, home: account?.[5] || null } : null;
}
