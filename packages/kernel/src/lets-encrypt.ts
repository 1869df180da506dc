/** Let's Encrypt's terms, and the `[acme]` table that Idunn adds to fleet.toml once a person has agreed to them. */
export const LETS_ENCRYPT = {
  terms: 'https://letsencrypt.org/repository/',
  settings: { directory: 'https://acme-v02.api.letsencrypt.org/directory', agree_to_terms: true },
} as const;
