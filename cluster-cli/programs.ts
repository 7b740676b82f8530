/** The commands that bin/ runs. Each needs the engine for some of its work, so they share one joined script. */
export const alopexCli = () => import('./alopex-cli.ts')
export const alopexCluster = () => import('./alopex-cluster.ts')
