/* Expat, with the names of version 2.9. That version warns about the older names, which return 32 bits on some
 * machines. */
#ifndef DRD_UTIL_XML_H
#define DRD_UTIL_XML_H

#include <expat.h>

#if XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION < 9
#define XML_GetCurrentLineNumber64 XML_GetCurrentLineNumber
#define XML_GetCurrentByteIndex64 XML_GetCurrentByteIndex
#define XML_GetCurrentByteCount64 XML_GetCurrentByteCount
#endif

#endif
