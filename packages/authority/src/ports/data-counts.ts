// What a machine counts on a copy, before and after a version starts there. An app chose the paths and the names, so
// they may be private.
import { z } from 'zod';

/** The size of one table, collection or folder. */
const countedSize = z.object({
  name: z.string(),
  /** The rows or files that were seen. */
  count: z.number(),
  /** Set if the counting ended early. `count` is then only a lower bound. */
  estimate: z.number().exactOptional(),
  /** Set beside an estimate that a finding may rest on: the true size lies between these. */
  bounds: z.object({ least: z.number(), most: z.number() }).exactOptional(),
});
export type CountedSize = z.infer<typeof countedSize>;

const location = z.object({
  /** The volume, the mounted path or the database server, as the operator has named it. */
  root: z.string(),
  /** A path below the root, or a server's database with its schema. Empty for the root itself. */
  path: z.string(),
  /** `root` names a container, and `path` lies in none of its volumes. */
  isInContainer: z.literal(true).exactOptional(),
});
export type DataLocation = z.infer<typeof location>;

/** One database, or the files of one root. */
const countedPlace = location.extend({
  kind: z.enum(['sqlite', 'server', 'files']),
  /** `null` if the database or root did not exist before the start. */
  before: z.array(countedSize).readonly().nullable(),
  after: z.array(countedSize).readonly().nullable(),
  /**
   * What the version did with a database or root that existed. `used`: it wrote there, or holds it open. `untouched`:
   * nothing shows a use. `avoided`: the same, although the live version holds it open. `retired`: the version lacks the
   * server's service, and `after` only repeats `before`.
   */
  use: z.enum(['used', 'untouched', 'avoided', 'retired']),
});
export type CountedPlace = z.infer<typeof countedPlace>;

/** A folder that the version has begun, or one that it has left untouched. */
const countedFolder = location.extend({
  isNew: z.boolean(),
  /** Digests of the first few file names in the folder. */
  names: z.array(z.string()).readonly(),
  /** The number of files in the folder and below it. */
  files: z.number(),
});
export type CountedFolder = z.infer<typeof countedFolder>;

export const dataCountsSchema = z.object({
  places: z.array(countedPlace).readonly(),
  /** Empty unless the version has begun a new folder. */
  folders: z.array(countedFolder).readonly(),
  /** What could not be counted, or not all of it. */
  uncounted: z.array(location).readonly(),
  /** The version runs more programs than the live one. Those may rightly begin data of their own. */
  addsPrograms: z.literal(true).exactOptional(),
});
export type DataCounts = z.infer<typeof dataCountsSchema>;
