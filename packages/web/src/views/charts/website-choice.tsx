import { useSearchParams } from 'wouter';

/** No website has this name, and the empty one is the first website's. */
const ALL = '*';

/** The website whose requests are charted, or `null` for the whole service. It is stored in the URL. */
export function useWebsite(): string | null {
  const [query] = useSearchParams();
  return query.get('website');
}

/** `websites` begins with the first. */
export function WebsiteChoice({ websites }: { readonly websites: readonly { readonly name: string }[] }) {
  const [query, setQuery] = useSearchParams();
  const current = useWebsite();
  if (websites.length < 2 && current === null) return null;

  function choose(website: string): void {
    const { website: _, ...others } = Object.fromEntries(query);
    setQuery(website === ALL ? others : { ...others, website }, { replace: true });
  }
  return (
    <select aria-label="Website" value={current ?? ALL} onChange={(event) => choose(event.target.value)}>
      <option value={ALL}>All websites</option>
      {websites.map(({ name }, at) => (
        <option key={name} value={at === 0 ? '' : name}>
          {name}
        </option>
      ))}
    </select>
  );
}
