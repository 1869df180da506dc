// What conda-forge lacks for some versions of servers.
import { compareToolVersions, type ToolName } from '@idunn/kernel';

interface Gap {
  readonly name: ToolName;
  /** The first version with the gap. */
  readonly from?: string;
  /** The first version without the gap. */
  readonly below?: string;
  /** Only on this CPU, by Node's name for it. */
  readonly arch?: string;
  /** A package that the installer must not ask for. */
  readonly lacks?: string;
  readonly warning: string;
}

const GAPS: readonly Gap[] = [
  {
    name: 'postgres',
    below: '18',
    arch: 'arm64',
    lacks: 'postgis',
    warning: 'On Arm, PostGIS needs PostgreSQL 18 or newer, so this server lacks it.',
  },
  {
    name: 'mysql',
    below: '9',
    warning: 'The builds of MySQL 8 that Idunn installs get no more fixes. idunn add mysql 9 shows how to move on.',
  },
  {
    name: 'redis',
    from: '8',
    warning:
      'Unlike the image redis:8, this Redis has no JSON, search, time series or Bloom filters. ' +
      'If the app needs those, run it as a Compose project with that image.',
  },
];

const hasVersion = ({ from = '0', below }: Gap, version: string): boolean =>
  compareToolVersions(version, from) >= 0 && (below === undefined || compareToolVersions(version, below) < 0);

export const gapsOf = (name: ToolName, version: string, arch: string = process.arch): readonly Gap[] =>
  GAPS.filter((gap) => gap.name === name && (gap.arch ?? arch) === arch && hasVersion(gap, version));
