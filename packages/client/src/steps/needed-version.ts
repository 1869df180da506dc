/** How installers and compilers name the oldest version of a language that they accept. */
const NEEDS_VERSION = {
  python: /(?:Requires-Python |requires a different Python: \S+ not in '|[rR]equires Python )>= ?(3\.\d+)/g,
  node: /(?:(?:error|ERR!) notsup Required: \{.*"node":"|engine "node" .* Expected version ")\D*(\d+)/g,
  go: /requires go >= (1\.\d+)/g,
  java: /(?:release version|invalid (?:target|source) release:) (\d+)/g,
  ruby: /(?:requires ruby version >=|Gemfile specified) (\d\.\d)/gi,
};

const byVersion = (one: string, other: string): number => one.localeCompare(other, 'en', { numeric: true });

/** Says how to get the version of a language that a build's output asks for. */
export function versionRemedy(output: string): string | undefined {
  // pip lists the releases that it skipped even when it fails for another reason. So if it names a pinned release, only
  // that release's requirement counts.
  const pinned = /No matching distribution found for \S+?==(\S+)/.exec(output)?.[1];
  const pinnedRequirement = output.split(/[;:] /).find((part) => part.startsWith(`${pinned} Requires-Python`));

  for (const [tool, pattern] of Object.entries(NEEDS_VERSION)) {
    const versions = [...(pinnedRequirement ?? (pinned ? '' : output)).matchAll(pattern)].map(
      ([, captured = '']) => captured,
    );
    const version = versions.toSorted(byVersion).at(-1);
    if (version === undefined) continue;
    return (
      `It needs ${tool} ${version}. In a Dockerfile, change FROM. Without one, write ${tool} = "${version}" under ` +
      `[tools] of the recipe, and add "${tool}" to tools = […] below target in the binding.`
    );
  }
  return undefined;
}
