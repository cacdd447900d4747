import { inBrowser, useData, withBase } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { watchEffect } from 'vue'
import './site.css'

export default {
  extends: DefaultTheme,
  enhanceApp({ router }) {
    // The API reference consists of TypeDoc's pages, which the router cannot load.
    router.onBeforeRouteChange = (to) => {
      if (!inBrowser || !to.startsWith(withBase('/api/')) || to === location.pathname + location.hash) return true
      location.assign(to)
      return false
    }
  },
  setup() {
    // The API reference follows the color scheme that was chosen here.
    const { isDark } = useData()
    if (inBrowser) watchEffect(() => localStorage.setItem('tsd-theme', isDark.value ? 'dark' : 'light'))
  },
}
