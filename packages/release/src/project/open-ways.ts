// Finds the open websites through which visitors reach what another website protects. Pure.
import { isDeepStrictEqual } from 'node:util';
import {
  isProtected,
  isUnderPrefix,
  type ProjectContract,
  type RouteContract,
  type RoutedWebsite,
  websitesOf,
} from '@idunn/config';

/** Whether no request for the open website can have a path that the protected one serves. */
function isKeptApart(open: RoutedWebsite, closed: RoutedWebsite): boolean {
  if (open.stripPrefix || closed.stripPrefix) return false;
  const [openPaths, closedPaths] = [open.prefixes ?? [''], closed.prefixes ?? ['']];
  const covers = openPaths.some((prefix) => closedPaths.some((path) => isUnderPrefix(path, prefix)));
  // Under the same names and address, the router gives each path to the website with the longest prefix.
  const served = open.names.filter((name) => open.nameRedirects?.[name] === undefined);
  const hasNames =
    served.length === 0 ? closed.names.length === 0 : served.every((name) => closed.names.includes(name));
  return !covers || (hasNames && isDeepStrictEqual(open.listen, closed.listen));
}

export function openWayWarnings(
  route: RouteContract | null,
  project: Pick<ProjectContract, 'website' | 'websites'>,
): readonly string[] {
  const containerOf = ({ website }: RoutedWebsite): string => {
    const to = website === undefined ? project.website : project.websites?.[website];
    return `${to?.service}:${to?.port}`;
  };
  const titleOf = ({ website }: RoutedWebsite): string => (website ? `the website ${website}` : 'the first website');
  const websites = websitesOf(route);
  return websites
    .filter(isProtected)
    .flatMap((closed) =>
      websites
        .filter((open) => !isProtected(open) && containerOf(open) === containerOf(closed) && !isKeptApart(open, closed))
        .map(
          (open) =>
            `Visitors may get past the protection of ${titleOf(closed)}, because ${titleOf(open)} is open and ` +
            `also leads to ${containerOf(open)}. Protect both, unless the app keeps them apart itself.`,
        ),
    );
}
