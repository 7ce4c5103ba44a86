/* The page of drd report, its style and its script, as they stand in src/show/page/web/. */
    .section .rodata

    .globl report_page_html, report_page_css, report_page_css_end, report_page_js, report_page_js_end
    .hidden report_page_html, report_page_css, report_page_css_end, report_page_js, report_page_js_end
report_page_html:
    .incbin "page/web/page.html"
    .byte 0
report_page_css:
    .incbin "page/web/page.css"
    .incbin "page/web/panes.css"
report_page_css_end:
report_page_js:
    .incbin "page/web/dom.js"
    .incbin "page/web/run.js"
    .incbin "page/web/timeline.js"
    .incbin "page/web/arrows.js"
    .incbin "page/web/diagram.js"
    .incbin "page/web/nodes.js"
    .incbin "page/web/answer.js"
    .incbin "page/web/panes.js"
    .incbin "page/web/pairing.js"
    .incbin "page/web/app.js"
report_page_js_end:
    .byte 0

    .section .note.GNU-stack, "", @progbits
