import type { Server } from 'node:http'
import { tsImport } from 'tsx/esm/api'
import type { Plugin } from 'vite'

/** `npm run dev`: signaling and data sets beside Vite's own pages and socket, on the same port. */
export function labServer(): Plugin {
  return {
    name: 'tabswarm-lab-server',
    apply: 'serve',
    async configureServer({ config, httpServer, middlewares }) {
      // Vitest uses the dev server without an HTTP server of its own.
      if (!httpServer) return
      // Loaded only here: Vite would bundle the whole engine into its configuration.
      const {
        createLabApp,
        datasetsFolder,
        loadOrCreateSecrets,
      }: typeof import('../../src/cli/server/index.ts') = await tsImport(
        '../../src/cli/server/index.ts',
        import.meta.url,
      )
      const { roomSecret, lobbySecret } = await loadOrCreateSecrets()
      const allow = Array.isArray(config.server.allowedHosts) ? config.server.allowedHosts : []
      const lab = createLabApp(httpServer as Server, {
        datasets: datasetsFolder,
        built: null,
        settings: () => ({ secret: roomSecret }),
        lobbySecret,
        allow,
        offersBackbone: true,
      })
      httpServer.on('close', () => void lab.close())
      middlewares.use(lab.app)
    },
  }
}
