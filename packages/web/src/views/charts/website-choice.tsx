import { useSearchParams } from 'wouter';

/** No website has this name, and the empty one is the first website's. */
const ALL = '*';

/** The website whose requests are charted, or `null` for the whole service. It is stored in the URL. */
export function useWebsite(): string | null {
  const [query] = useSearchParams();
  return query.get('website');
}

/** `further` names the service's further websites. Without any, there is nothing to choose. */
export function WebsiteChoice({ further }: { readonly further: readonly string[] }) {
  const [query, setQuery] = useSearchParams();
  const current = useWebsite();
  if (further.length === 0 && current === null) return null;

  function choose(website: string): void {
    const { website: _, ...others } = Object.fromEntries(query);
    setQuery(website === ALL ? others : { ...others, website }, { replace: true });
  }
  return (
    <select aria-label="Website" value={current ?? ALL} onChange={(event) => choose(event.target.value)}>
      <option value={ALL}>All websites</option>
      <option value="">First website</option>
      {[...new Set([...further, current])].map((name) => name && <option key={name}>{name}</option>)}
    </select>
  );
}
