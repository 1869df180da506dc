/** The fields of a /proc/self/mountinfo line that matter for a store. */
export interface MountInfo {
  readonly point: string;
  readonly kind: string;
  /** Such as `/dev/sda1`. */
  readonly source: string;
  /** The directories that an overlay is made of. */
  readonly layers: readonly string[];
}

/** Parses mountinfo, and decodes the octal escapes in paths. */
export function parseMounts(mountinfo: string): readonly MountInfo[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [left = '', right = ''] = line.split(' - ');
    const point = left.split(' ')[4];
    const [kind = '', source = '', options = ''] = right.split(' ');
    return point === undefined
      ? []
      : [
          {
            point: unescape(point),
            kind,
            source: unescape(source),
            layers: kind === 'overlay' ? layersOf(options) : [],
          },
        ];
  });
}

function layersOf(options: string): readonly string[] {
  return options.split(',').flatMap((option) => {
    const [name = '', value = ''] = option.split('=');
    return name === 'lowerdir' || name === 'upperdir'
      ? value
          .split(':')
          .map(unescape)
          .filter((path) => path.startsWith('/'))
      : [];
  });
}

const unescape = (path: string): string =>
  path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/**
 * Why two processes could see different files at this real path, or `null`. Idunn and the program must share one
 * database.
 */
export function secondFace(path: string, mounts: readonly MountInfo[]): string | null {
  if (mounts.some((mount) => mount.point === path)) return 'it is a mount point of its own';
  const overlay = mounts.find((mount) => mount.layers.some((layer) => path.startsWith(`${layer}/`)));
  return overlay === undefined ? null : `it is also reached through the overlay ${overlay.point}`;
}
