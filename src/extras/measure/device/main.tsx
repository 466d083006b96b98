import { showPage } from '../../../app/api/side-page.ts'
import { DeviceApp } from './DeviceApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <DeviceApp />)
