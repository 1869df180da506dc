// Names the Linux file systems whose properties Idunn relies on. The numbers are those of statfs(2).

const TYPES = {
  bcachefs: 0xca451a4e,
  btrfs: 0x9123683e,
  ext4: 0xef53,
  f2fs: 0xf2f52010,
  overlay: 0x794c7630,
  tmpfs: 0x01021994,
  xfs: 0x58465342,
  zfs: 0x2fc12fc1,
} as const;

export type FileSystem = keyof typeof TYPES;

/** The file systems on which two files may share blocks. */
export const SHARING_BLOCKS: readonly FileSystem[] = ['xfs', 'btrfs', 'zfs', 'bcachefs'];

/** `disk` is what `statfs` returned. Its type is signed on some machines. */
export function hasFileSystem(disk: { readonly type: number }, names: readonly FileSystem[]): boolean {
  return names.some((name) => TYPES[name] === disk.type >>> 0);
}
