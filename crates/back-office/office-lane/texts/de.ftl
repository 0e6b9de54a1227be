access-action = Aktion
access-bookmark = Diese Adresse funktioniert, solange eine Kasse eingeschaltet ist:
access-declined = Die Anfrage wurde an der Kasse abgelehnt.
access-device = Gerät
access-employee = Mitarbeiter
access-expired = Der Code ist abgelaufen. Versuchen Sie es in der Nähe einer Kasse erneut.
access-expires = Angemeldet bis
access-how = Um ein Handy oder einen Laptop zu koppeln, wählen Sie an einer Kasse „Mehr“ und dann „Backoffice“. Dort schaltet die Filialleitung den Handyzugriff ein oder aus.
access-landing = Ihr Backoffice läuft auf Ihren eigenen Kassen und funktioniert deshalb ohne Internet.
access-needs-window = Eine PIN wird nie im Browser eingegeben. Kehren Sie zur Kasse zurück und öffnen Sie dort die Mitarbeiter.
access-new-code = Neuen Code anfordern
access-no-devices = Es ist kein Gerät gekoppelt.
access-no-pin = Danach geht es hier automatisch weiter. Diese Seite fragt nie nach Ihrer PIN.
access-off = Aus
access-on = Ein
access-paired = Gekoppelt
access-phones = Handyzugriff
access-revoked = Das Gerät ist abgemeldet.
access-sign-in = Bei { $store } anmelden
access-step-code = Geben Sie diesen Code innerhalb von zwei Minuten ein.
access-step-open = Wählen Sie „Mehr“ und dann „Backoffice“.
access-step-register = Melden Sie sich an einer beliebigen Kasse an.
access-this-device = Dieses Gerät
access-too-many = Es warten zu viele Codes. Versuchen Sie es in zwei Minuten erneut.
access-trust = Dieser Filiale vertrauen
access-trust-android = Android: Suchen Sie in den Einstellungen nach „CA-Zertifikat“ und wählen Sie die Datei.
access-trust-download = Zertifikat herunterladen
access-trust-ios = iPhone: Installieren Sie das Profil in den Einstellungen und aktivieren Sie es unter Allgemein, Info, Zertifikatsvertrauenseinstellungen.
access-trust-laptop = Laptop: Öffnen Sie die Datei und fügen Sie sie den vertrauenswürdigen Stammzertifikaten hinzu.
access-trust-text = Installieren Sie das Zertifikat der Filiale, damit Ihr Browser nicht mehr warnt. Es gilt nur für die Adresse oben. Wird eine Kasse stillgelegt, entfernen Sie es und installieren das neue.
access-warning = Gleich warnt Ihr Browser vor einer nicht privaten Verbindung. Sie ist verschlüsselt, aber Ihr Browser kennt diese Filiale noch nicht.
access-warning-chrome = Andere Browser: Wählen Sie „Erweitert“ und dann „Weiter“.
access-warning-safari = Safari: Wählen Sie „Details einblenden“ und dann „öffne diese Website“.

attention-dismiss = Ausblenden
attention-keep-both = Nein, beide behalten
attention-keep-ours = Version der Filiale behalten
attention-retire-hint = Öffnen Sie zum Stilllegen die Details.
attention-settled = Das wurde bereits geklärt.
attention-use-theirs = Version der Zentrale verwenden

cards-file = Payment-Accounting-Bericht (CSV)
cards-hint = Laden Sie ihn in der Customer Area von Adyen unter Berichte herunter. Ein doppelter Import schadet nicht.
cards-import = Importieren
cards-imported = Zahlungen mit neuem Ergebnis: { $count }.
cards-unreadable = Das ist kein Payment-Accounting-Bericht. Laden Sie diesen Bericht bei Adyen als CSV mit den Standardspalten herunter.
cards-waiting = Zahlungen, die auf ein Ergebnis warten: { $count }, insgesamt { $total }.
changes-cancel = Verwerfen
changes-everywhere =
    { $count ->
        [one] An die Kasse übertragen.
       *[other] An alle { $count } Kassen übertragen.
    }
changes-help = Rückgängig stellt die früheren Werte wieder her. Spätere Änderungen bleiben erhalten.
changes-more =
    { $count ->
        [one] { $count } weitere
       *[other] { $count } weitere
    }
changes-none = Hier erscheinen Ihre Änderungen aus dem Backoffice.
changes-nothing-left = Es gibt nichts rückgängig zu machen. Die Änderung wurde schon zurückgenommen oder ersetzt oder ist nicht umkehrbar.
changes-only-here = An dieser Kasse gespeichert; die anderen folgen, sobald sie verbunden sind.
changes-partly = An { $connected } von { $all } Kassen übertragen; die übrigen folgen, sobald sie verbunden sind.
changes-scheduled = Geplant
changes-sending = An dieser Kasse gespeichert und auf dem Weg zu den anderen.
changes-starts = Ab { $when } · { $author }
changes-undone = Zurückgenommen
changes-what = Änderung
changes-when = Wann
changes-who = Von

lanes-add-help = Verbinden Sie die neue Kasse mit dem Netzwerk und schalten Sie sie ein. Treten Sie einem bestehenden Geschäft bei und geben Sie den Beitrittscode ein.
lanes-changes = Änderungen an dieser Kasse
lanes-clock = Uhr
lanes-code-valid = Dieser Code gilt für eine Kasse, bis { $until }.
lanes-disk = Speicher
lanes-get-code = Beitrittscode anfordern
lanes-last-activity = Letzte Aktivität
lanes-left-open = Kasse { $number } wurde stillgelegt, ohne herunterzufahren. Etwaige Verkäufe nach { $since } fehlen.
lanes-needs-quorum = Zu wenige Kassen sind verbunden. Schalten Sie die anderen ein oder fahren Sie an einer Kasse ohne sie fort.
lanes-no-printer = Nicht eingerichtet
lanes-no-problem = Keine Störung gemeldet
lanes-number = Kassennummer
lanes-printer = Drucker
lanes-rebuilding = Die Berichte werden aktualisiert ({ $percent } % erledigt). Bis dahin sind die Zahlen unvollständig.
lanes-reports-stuck = Diese Kasse kann ihre Berichte nicht aktualisieren, daher können Verkäufe fehlen. Prüfen Sie den freien Speicherplatz.
lanes-retire = Kasse { $number } stilllegen
lanes-retire-help = Das Stilllegen entfernt diese Kasse endgültig. Ihre Verkäufe zählen weiterhin. Um das Gerät wieder zu nutzen, fügen Sie es als neue Kasse hinzu.
lanes-retire-self = Diese Kasse liefert diese Seite. Schalten Sie sie aus und legen Sie sie von einer anderen aus still.
lanes-retire-title = Defekt, verloren oder nicht mehr gebraucht?
lanes-retired = Kasse { $number } wurde stillgelegt.
lanes-retired-help = Diese Kasse ist stillgelegt. Ihre Änderungen bleiben gültig. Prüfen Sie sie nach Verlust oder Diebstahl.
lanes-sponsored = Von ihr hinzugefügte Kassen
lanes-sponsored-help = Diese Kassen bleiben in der Filiale, wenn diese hier stillgelegt wird. Öffnen Sie nach Verlust oder Diebstahl jede fremde Kasse und legen Sie sie ebenfalls still.
lanes-silent = Kasse { $number } hat sich seit { $since } nicht gemeldet.
lanes-version = Version
enrollment-ask = Diese Filiale mit einer Zentrale verbinden, die dann Preise und Personal ändern kann
enrollment-change = Diese Filiale ist mit { $address } verbunden. Wenn die Zentrale umgezogen ist oder einen neuen Code geschickt hat, geben Sie die neue Adresse oder den Code ein.
enrollment-code = Anmeldecode
enrollment-connect = Verbinden
enrollment-done = Die Filiale ist mit der Zentrale verbunden.
enrollment-intro = Um einer Kette beizutreten, bitten Sie deren Zentrale um einen Anmeldecode, und fügen Sie ihn hier ein. Ändert der Beitritt etwas in dieser Filiale, sehen Sie das vorher.
enrollment-join = Der Kette beitreten
enrollment-no-differences = Die Artikel und das Personal der Kette kommen hinzu. Nichts Eigenes wird ersetzt.
enrollment-review = Das ändert sich mit dem Beitritt

receipts-emailing = Der Beleg wird gesendet, sobald der Mailserver erreichbar ist.
receipts-printing = Die Kopie wurde an den Drucker von Kasse { $number } gesendet.

staff-ask-badge = Neuen Ausweis für { $name } drucken
staff-ask-revoke = Ausweis von { $name } sperren
staff-badge-printed = Der Ausweis wurde an { $register } gedruckt.
staff-badge-revoked = Der Ausweis wurde gesperrt.

timeline-approval = Von der Filialleitung freigegeben
timeline-day = Letzte 24 Stunden
timeline-gaps = Einige Ereignisse in diesem Zeitraum konnten nicht aufgezeichnet werden. Belege und Berichte sind nicht betroffen.
timeline-head-office = Zentrale
timeline-hour = Letzte Stunde
timeline-leader = Koordiniert die Kassen
timeline-live = Live
timeline-missing = Details erscheinen, sobald diese Kasse verbunden ist.
timeline-offline = Offline
timeline-partial = Teilweise verbunden
timeline-refusal = Bei Ausfall abgelehnt
timeline-register = Kasse { $number }
timeline-sale = Verkauf
timeline-summary = Verkäufe: { $sales } · Bei Ausfällen abgelehnt: { $refusals } · Nicht voll verbunden: { $time }
