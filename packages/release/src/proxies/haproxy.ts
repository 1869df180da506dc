import type { ProxyRules } from './rules.ts';

export const haproxyRules: ProxyRules = {
  unmet: () => ({}),
  speaksH2c: false,
  contract: () => ({ driver: 'haproxy' }),
};
