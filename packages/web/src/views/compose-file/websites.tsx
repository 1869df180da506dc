import type { ProposedWebsite } from '@idunn/client';
import { TextField } from '../../components/text-field.tsx';

/** The first website of each further site. A site is one domain or port, and may have several paths. */
export const furtherSites = (websites: readonly ProposedWebsite[]): readonly ProposedWebsite[] =>
  websites.filter(({ site }, at) => at > 0 && websites.findIndex((one) => one.site === site) === at);

function addressOf({ names, prefixes: [path = ''] }: ProposedWebsite): string {
  return names.length === 0 ? path || 'an address of its own' : names.map((name) => name + path).join(', ');
}

function protectionOf({ allow, passwordFor }: ProposedWebsite): string {
  const parts = [
    ...(passwordFor ? [`a password of Idunn’s in place of ${passwordFor.join(' and ')}`] : []),
    ...(allow ? [`only ${allow.join(', ')}`] : []),
  ];
  return parts.length === 0 ? 'everyone' : parts.join(', and ');
}

/** The websites that a compose file declares, with who may open each. */
export function ProposedWebsites({ websites }: Readonly<{ websites: readonly ProposedWebsite[] }>) {
  if (!websites.some(({ names, allow, passwordFor }, at) => at > 0 || names.length > 0 || allow || passwordFor))
    return null;
  return (
    <>
      <h3>Websites that the file declares</h3>
      <ul>
        {websites.map((website) => (
          <li key={`${website.site} ${website.prefixes.join()}`}>
            {addressOf(website)} leads to <code>{website.to}</code>, for {protectionOf(website)}.
          </li>
        ))}
      </ul>
      {websites.some(({ passwordFor }) => passwordFor) && (
        <p className="notice warn">Nobody can open a website with a password until you set one, under “Domains”.</p>
      )}
    </>
  );
}

/** Asks for a domain for each further site. The field's name is `domain:SITE`. */
export const FurtherDomains = ({ websites }: Readonly<{ websites: readonly ProposedWebsite[] }>) =>
  furtherSites(websites).map(({ site, to }) => (
    <TextField
      key={site}
      label={`Domain of ${to} (optional)`}
      name={`domain:${site}`}
      hint="Without one, only the server itself can open it."
    />
  ));
