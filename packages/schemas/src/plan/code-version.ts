// A code version says which code runs on the data. It is the commit. A Compose project can run one commit with
// different images, so its code version is `COMMIT+MARK`, with the `imagesMark` of its plan.

export const codeVersionOf = ({
  revision,
  imagesMark,
}: {
  readonly revision: string;
  readonly imagesMark?: string | undefined;
}): string => (imagesMark === undefined ? revision : `${revision}+${imagesMark}`);

const MARK = /\+([0-9a-f]+)$/;

export const commitOfVersion = (version: string): string => version.replace(MARK, '');

export const markOfVersion = (version: string): string | undefined => MARK.exec(version)?.[1];

/** Abbreviates a code version. It adds "with other images" if the version differs from `other` only in its images. */
export function versionBeside(version: string, other: string): string {
  const commit = commitOfVersion(version);
  return commit.slice(0, 12) + (version !== other && commit === commitOfVersion(other) ? ' with other images' : '');
}
