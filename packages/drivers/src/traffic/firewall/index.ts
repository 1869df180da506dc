export { allowing, type MembershipPort } from './allowing.ts';
export { FirewallKeeper } from './keeper.ts';
export { runNft, tryFirewall } from './nft.ts';
export { obstaclesTo } from './passage.ts';
export { ACCEPT_RULE } from './table.ts';
