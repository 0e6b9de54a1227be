access-action = Acción
access-bookmark = Esta dirección funciona mientras haya una caja encendida:
access-declined = La solicitud se rechazó en la caja.
access-device = Dispositivo
access-employee = Empleado
access-expired = El código ha caducado. Inténtelo de nuevo cerca de una caja.
access-expires = Conectado hasta
access-how = Para vincular un teléfono o un portátil, elija Más y luego Back office en una caja. Allí un gerente activa o desactiva el acceso.
access-landing = El back office funciona en sus propias cajas, incluso sin internet.
access-needs-window = Un PIN nunca se escribe en un navegador. Vuelva a la caja y use su pantalla Empleados.
access-new-code = Obtener otro código
access-no-devices = No hay dispositivos vinculados.
access-no-pin = Esta página continúa sola. Nunca le pedirá su PIN.
access-off = Desactivado
access-on = Activado
access-paired = Vinculado
access-phones = Acceso por teléfono
access-revoked = Se cerró la sesión del dispositivo.
access-sign-in = Iniciar sesión en { $store }
access-step-code = Introduzca este código antes de dos minutos.
access-step-open = Elija Más y luego Back office.
access-step-register = Inicie sesión en cualquier caja.
access-this-device = Este dispositivo
access-too-many = Hay demasiados códigos en espera. Inténtelo de nuevo en dos minutos.
access-trust = Confiar en esta tienda
access-trust-android = Android: busque «Certificado de CA» en Ajustes y elija el archivo.
access-trust-download = Descargar certificado
access-trust-ios = iPhone: instale el perfil en Ajustes y actívelo en General, Información, Ajustes de confianza de certificados.
access-trust-laptop = Portátil: abra el archivo y añádalo a los certificados raíz de confianza.
access-trust-text = Instale el certificado de la tienda para evitar los avisos. Solo vale para la dirección de arriba. Tras retirar una caja, elimínelo e instale el nuevo.
access-warning = Su navegador avisará de que la conexión no es privada. Está cifrada, pero el navegador aún no conoce esta tienda.
access-warning-chrome = Otros navegadores: elija «Configuración avanzada» y luego «Acceder».
access-warning-safari = Safari: elija «Mostrar detalles» y luego «visitar este sitio web».

attention-dismiss = Descartar
attention-keep-both = No, mantener ambas
attention-keep-ours = Mantener la versión de la tienda
attention-retire-hint = Para retirarla, abra los detalles.
attention-settled = Esto ya se ha resuelto.
attention-use-theirs = Usar la versión de la central

cards-file = Informe contable de pagos (CSV)
cards-hint = Descárguelo en la Customer Area de Adyen, en Informes. Importarlo dos veces no tiene efecto.
cards-import = Importar
cards-imported = Pagos que recibieron un resultado: { $count }.
cards-unreadable = Esto no es un informe contable de pagos. Descargue ese informe de Adyen en CSV, con sus columnas estándar.
cards-waiting = Pagos que esperan un resultado: { $count }, por un total de { $total }.
changes-cancel = Cancelar
changes-everywhere =
    { $count ->
        [one] La caja está al día.
       *[other] Las { $count } cajas están al día.
    }
changes-help = Deshacer restaura los valores anteriores y conserva lo que se haya cambiado después.
changes-more =
    { $count ->
        [one] { $count } más
       *[other] { $count } más
    }
changes-none = Aquí aparecen los cambios que haga en la administración.
changes-nothing-left = No hay nada que deshacer. El cambio ya se deshizo o se sustituyó, o no se puede revertir.
changes-only-here = Guardado en esta caja; las demás lo recibirán al reconectarse.
changes-partly = { $connected } de { $all } cajas están al día; las demás lo recibirán al reconectarse.
changes-scheduled = Programados
changes-sending = Guardado en esta caja y en camino a las demás.
changes-starts = Inicio: { $when } · { $author }
changes-undone = Deshecho
changes-what = Cambio
changes-when = Cuándo
changes-who = Por

lanes-add-help = Conecte la caja nueva a la red de la tienda y enciéndala. Elija unirse a una tienda existente y escriba el código.
lanes-changes = Cambios hechos en esta caja
lanes-clock = Reloj
lanes-code-valid = Este código sirve para una caja, hasta { $until }.
lanes-disk = Almacenamiento
lanes-get-code = Obtener un código
lanes-last-activity = Última actividad
lanes-left-open = La caja { $number } se dio de baja sin apagarse. Faltan las ventas que hiciera después de { $since }.
lanes-needs-quorum = Hay muy pocas cajas conectadas. Encienda las demás o elija en una caja continuar sin ellas.
lanes-no-printer = Sin configurar
lanes-no-problem = Sin incidencias
lanes-number = Número de caja
lanes-printer = Impresora
lanes-rebuilding = Los informes se están actualizando ({ $percent } %). Hasta entonces, las cifras están incompletas.
lanes-reports-stuck = Esta caja no puede actualizar sus informes y pueden faltar ventas. Revise su espacio libre.
lanes-retire = Dar de baja la caja { $number }
lanes-retire-help = La baja de esta caja es definitiva. Sus ventas siguen contando. Para volver a usar el equipo, añádalo como caja nueva.
lanes-retire-self = Esta caja sirve esta página. Apáguela y dela de baja desde otra.
lanes-retire-title = ¿Averiada, perdida o ya no hace falta?
lanes-retired = La caja { $number } se dio de baja.
lanes-retired-help = Esta caja está dada de baja. Sus cambios siguen vigentes: revíselos en caso de pérdida o robo.
lanes-sponsored = Cajas que ha añadido
lanes-sponsored-help = Estas cajas siguen en la tienda si esta se da de baja. En caso de pérdida o robo, abra las que no sean suyas y delas de baja también.
lanes-silent = La caja { $number } no ha enviado datos desde { $since }.
lanes-version = Versión
enrollment-ask = Conectar esta tienda a una central, que podrá cambiar sus precios y su personal
enrollment-change = Esta tienda está conectada a { $address }. Si la central ha cambiado de dirección o ha enviado un código nuevo, introduzca la nueva dirección o el código.
enrollment-code = Código de alta
enrollment-connect = Conectar
enrollment-done = La tienda está conectada a la central.
enrollment-intro = Para unirse a una cadena, pida un código de alta a su central y péguelo aquí. Si unirse cambia algo en esta tienda, lo verá antes.
enrollment-join = Unirse a la cadena
enrollment-no-differences = Se añaden los artículos y el personal de la cadena. No se sustituye nada suyo.
enrollment-review = Unirse a la cadena cambia esto

receipts-emailing = El recibo se enviará en cuanto el servidor de correo esté disponible.
receipts-printing = La copia se envió a la impresora de la caja { $number }.

staff-ask-badge = Imprimir una credencial nueva para { $name }
staff-ask-revoke = Revocar la credencial de { $name }
staff-badge-printed = La credencial se imprimió en { $register }.
staff-badge-revoked = Se revocó la credencial.

timeline-approval = Autorizado por un gerente
timeline-day = Últimas 24 horas
timeline-gaps = No se pudieron registrar algunos eventos de este periodo. No afecta a las ventas ni a los informes.
timeline-head-office = Central
timeline-hour = Última hora
timeline-leader = Coordina las cajas
timeline-live = En directo
timeline-missing = Los detalles aparecen cuando esta caja está conectada.
timeline-offline = Sin conexión
timeline-partial = Conexión parcial
timeline-refusal = Rechazo durante un corte
timeline-register = Caja { $number }
timeline-sale = Venta
timeline-summary = Ventas: { $sales } · Rechazos durante cortes: { $refusals } · Sin conexión completa: { $time }
